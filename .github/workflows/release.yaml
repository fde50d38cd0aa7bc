name: release
on:
  push: {tags: ["v*"]}
permissions: {contents: write, packages: write, id-token: write}
jobs:
  release:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version-file: go.mod}
      - uses: sigstore/cosign-installer@v4.1.2 # this action has no tag v4
      - uses: docker/login-action@v3
        with: {registry: ghcr.io, username: "${{ github.actor }}", password: "${{ github.token }}"}
      - run: make dist VERSION="${GITHUB_REF_NAME#v}" REGISTRY="ghcr.io/${GITHUB_REPOSITORY,,}" PUSH=1
      - run: e2e/release/dist/flatten dist bin/assets
      - run: |
          xargs --max-args=1 cosign sign --yes <dist/pushed
          cosign sign-blob --yes --bundle bin/assets/SHA256SUMS.sigstore.json bin/assets/SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes bin/assets/*
        env: {GH_TOKEN: "${{ github.token }}"}
