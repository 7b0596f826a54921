#!/usr/bin/env bash
# run.sh DIR runs a VM in the rig's network. It expects the variables that vm.go sets.
# SIGTERM ends QEMU at once, and so loses exactly what the guest has not written to its disk.
set -euo pipefail
exec 9>"$1.lock"
flock 9
cd "$1"
install /dev/stdin plug <<<$'#!/bin/sh\n'"exec ip link set \"\$1\" master ${BRIDGE:?} up"
options=(root=/dev/nvme0n1 rw console=ttyS0 net.ifnames=0 loglevel=4 systemd.show_status=error)
options+=(mitigations=off init_on_alloc=0 hardened_usercopy=off norandmaps cryptomgr.notests) # for speed
# qemu64 lacks AES and most vector instructions, which are slower to emulate than to do without.
exec qemu-system-x86_64 -nodefaults -display none -serial stdio -machine q35,sata=off,smbus=off \
  -accel tcg,tb-size=512 -cpu qemu64 -m 3072 \
  -kernel kernel -append "${options[*]}" \
  -drive file=root.img,format=raw,cache=unsafe,if=none,id=root -device nvme,drive=root,serial=root \
  -drive file=swap.img,format=raw,cache=unsafe,if=virtio -device virtio-rng-pci \
  -netdev "tap,id=eth0,ifname=${NAME:?},script=./plug,downscript=no" -device "virtio-net-pci,netdev=eth0,mac=${MAC:?},romfile="
