#!/usr/bin/env bash
# Runs make targets as root in a privileged Debian container, which the rig accepts: hack/ci/in-debian.sh TARGETS...
# STAGES reaches make, and TIME_LIMIT, such as 330m, ends it while its logs can still be saved.
# GO_IMAGE_TAG selects the versions of Go and Debian, as a tag of the image golang.
set -euo pipefail
cd "$(dirname "$0")/../.."

refuse() { echo "in-debian: $*" >&2; exit 2; }

[ $# -gt 0 ] || refuse 'name the targets, as in make in-debian TARGETS="verify test"'
[ ! -f .git ] || refuse "this is a linked work tree, whose history the container cannot read: use a clone"
logs=$PWD/.cache/ci-logs
mkdir -p "$logs"
micromamba=$(command -v micromamba || true)
# The rig and its tests mount overlays, which cannot lie on the container's own. The volumes are deleted with the container.
exec docker run --rm --init --privileged --cgroupns=private --shm-size=2g --env CI --env STAGES --env TIME_LIMIT \
  --volume /var/lib --volume /var/tmp --volume /tmp --volume /root --volume /work \
  ${micromamba:+--volume "$micromamba:/usr/local/bin/micromamba:ro"} \
  --volume "$PWD:/source:ro" --volume "$logs:/logs" --workdir /work/guestcluster \
  "docker.io/library/golang:${GO_IMAGE_TAG:-1.27-bookworm}" \
  /source/hack/ci/debian-entrypoint.sh /sys/fs/cgroup /source /logs "$@"
