#!/usr/bin/env bash
# Adds a swap file to the VM's partition and zram device.
set -euo pipefail
fallocate --length 32M '/swap file'
chmod 600 '/swap file'
mkswap --quiet '/swap file'
printf '%s\n' '/swap\040file none swap defaults 0 0' >>/etc/fstab
systemctl daemon-reload
systemctl start swap.target "$(systemd-escape --path --suffix=swap '/swap file')"
sync
# The kernel no longer writes files after 30 seconds, so the power cut comes just after all that follows.
sysctl --quiet vm.dirty_writeback_centisecs=0 vm.dirty_background_ratio=50 vm.dirty_ratio=60
