# Schedule a nightly pipeline to run the job `nightly`.
default: {image: "golang:1.27-bookworm"}
variables:
  GIT_DEPTH: 0
  # The test clusters need privileged containers. Outside GitLab.com, set this variable to the tag of such a runner.
  PRIVILEGED_RUNNER: saas-linux-small-amd64

.privileged:
  tags: [$PRIVILEGED_RUNNER]
  timeout: 3 hours
  before_script:
    - unshare --mount true || { echo "Set PRIVILEGED_RUNNER to the tag of a runner with privileged containers." >&2; exit 1; }

test:
  rules: [{if: $CI_COMMIT_TAG != null || $CI_PIPELINE_SOURCE != "schedule"}]
  timeout: 3 hours
  script: [make test check FULL=1]

site:
  image: "node:22-bookworm"
  rules: [{if: $CI_COMMIT_TAG != null || $CI_PIPELINE_SOURCE != "schedule"}]
  script: [make site]

nightly:
  extends: .privileged
  rules: [{if: $CI_COMMIT_TAG == null && $CI_PIPELINE_SOURCE == "schedule"}]
  parallel:
    matrix:
      - TARGETS:
          ["test check journeys upgrade", e2e, "procedures oldest demos", race, chaos, govulncheck, fuzz, new-seeds, repeat,
           "repeat TIMING=1"]
  script:
    # The root filesystems of the test cluster's containers cannot be on that of another container. The builds directory is a volume.
    - export TMPDIR=$CI_BUILDS_DIR/tmp && install -d -m 1777 "$TMPDIR"
    # A job cannot request the host's cgroup namespace. Its own root group can only pass on controllers once it has no processes.
    - |
      if [ -e /sys/fs/cgroup/cgroup.type ]; then
        mkdir /sys/fs/cgroup/job
        for pid in $(cat /sys/fs/cgroup/cgroup.procs); do echo "$pid" >/sys/fs/cgroup/job/cgroup.procs || true; done
      fi
    - make --keep-going $TARGETS FULL=1

release:
  timeout: 3 hours
  rules: [{if: $CI_COMMIT_TAG =~ /^v/}]
  needs: [test]
  id_tokens: {SIGSTORE_ID_TOKEN: {aud: sigstore}}
  script:
    - go install github.com/sigstore/cosign/v3/cmd/cosign@v3.1.6
    - mkdir -p ~/.docker
    - auth=$(printf '%s:%s' "$CI_REGISTRY_USER" "$CI_REGISTRY_PASSWORD" | base64 -w0)
    - printf '{"auths":{"%s":{"auth":"%s"}}}' "$CI_REGISTRY" "$auth" >~/.docker/config.json
    - make dist VERSION="${CI_COMMIT_TAG#v}" REGISTRY="$CI_REGISTRY_IMAGE" PUSH=1
    - xargs --max-args=1 cosign sign --yes <dist/pushed
    - cosign sign-blob --yes --bundle dist/SHA256SUMS.sigstore.json dist/SHA256SUMS
  artifacts: {paths: [dist/]}
