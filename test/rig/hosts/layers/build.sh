#!/usr/bin/env bash
# build.sh BASE DIR SCRIPT runs SCRIPT in an overlay on BASE, and leaves its changes in DIR/upper.
# It expects a mount namespace of its own.
set -euo pipefail
base=$1 dir=$2 script=$3
rm -rf "$dir"
mkdir -p "$dir"/{upper,work,root}
cd "$dir"
mount -t overlay -o "volatile,lowerdir=$base,upperdir=upper,workdir=work" layer root
mount -t proc -o ro proc root/proc
mkdir -p root/var/{cache/apt,lib/apt/lists}
for scratch in run tmp var/cache/apt var/lib/apt/lists; do mount -t tmpfs scratch "root/$scratch"; done
for file in /etc/resolv.conf /etc/hosts; do
  touch "root$file"
  mount --bind -o ro "$file" "root$file"
done
# No package may start its service.
install /dev/stdin root/usr/sbin/policy-rc.d <<<$'#!/bin/sh\nexit 101'
DEBIAN_FRONTEND=noninteractive LC_ALL=C TMPDIR=/tmp PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot root bash -c "$script"
rm root/usr/sbin/policy-rc.d
