#!/usr/bin/env bash
# dockerd.sh FLAGS... runs in the engine's mount namespace.
set -euo pipefail
# kind mounts this folder, which Docker would create on the machine.
if [[ ! -d /lib/modules ]]; then
  mkdir -p /run/lib/modules
  mount -t overlay -o lowerdir=/run/lib:/lib lib /lib
fi
# In a container, Docker loads no AppArmor profile into the machine's kernel.
container=rig exec dockerd "$@"
