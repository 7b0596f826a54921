#!/usr/bin/env bash
# Runs after firewalld.sh. Adds what a machine has and a container lacks.
set -euo pipefail
apt-get -qq install --no-install-recommends udev systemd-resolved apparmor zram-tools
# Debian 13's kernel for clouds has the drivers of its root disk built in. It is only unpacked, which saves the initramfs.
sed -i 's/bookworm/trixie/' /etc/apt/sources.list
cd /tmp
apt-get -qq -o Acquire::Languages=none --error-on=any update
apt-get -qq download "$(apt-cache depends linux-image-cloud-amd64 | grep -om1 'linux-image-6.*')"
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x --keep-directory-symlink -C /
depmod "$(ls /lib/modules)"
