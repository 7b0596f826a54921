#!/bin/sh
# Fails, before anything is compiled, on a machine that cannot run the rig.

# A process that enters a mount namespace gets that namespace's root, so the rig's commands would leave a chroot.
# Debian's ischroot cannot tell: it also reports a root that was entered with pivot_root, where the rig works.
in_chroot() {
  namespace_root=$(nsenter --mount=/proc/self/ns/mnt stat -c %d:%i / 2>/dev/null) || return 1
  [ "$namespace_root" != "$(stat -c %d:%i /)" ]
}

if [ "$(uname -sm)" != "Linux x86_64" ]; then
  problem="needs Linux on x86_64, and this is $(uname -sm)"
elif ! command -v apt-get >/dev/null; then
  problem="installs Debian packages, and this system has no apt-get"
elif ! grep -qsx ID=debian "${OS_RELEASE:-/etc/os-release}" && ! apt-cache show linux-image-cloud-amd64 >/dev/null 2>&1; then
  problem="needs Debian's kernel package linux-image-cloud-amd64 for its guests, and this system does not offer it"
elif [ "$(id -u)" != 0 ]; then
  problem="needs root, because it runs a kubelet and installs packages"
elif in_chroot; then
  problem="cannot run in a chroot: it needs a VM or a privileged container"
elif ! unshare --mount --net --pid --fork true 2>/dev/null; then
  problem="creates namespaces, which root may not do here: it needs a VM or a privileged container"
else
  command -v go >/dev/null && exit
  echo "Go is not on PATH: install it from https://go.dev/dl" >&2
  exit 2
fi
cat >&2 <<EOF
The test cluster $problem.
Use a Debian machine or VM as root. These work here:
  go test ./...              the tests that need only Go, as does make unit
  make test                  those, and the tests on a real API server; on Linux, without root
  docs/start/quickstart.md   a first lease on any cluster with Tekton, such as kind
EOF
exit 2
