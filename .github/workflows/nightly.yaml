name: nightly
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        targets:
          ["test check journeys upgrade", e2e, "procedures oldest demos", race, chaos, govulncheck, fuzz, new-seeds, repeat,
           "repeat TIMING=1"]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # The test cluster creates control groups, and its containers' root filesystems cannot be on that of another container.
    container: {image: "golang:1.27-bookworm", options: --privileged --cgroupns=host, volumes: [/tmp]}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make --keep-going ${{ matrix.targets }} FULL=1
