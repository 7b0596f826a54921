#!/usr/bin/env bash
# disk.sh [SOURCE TARGET]... creates the disks of a VM in the working directory. Each SOURCE appears at its TARGET.
# It expects a mount namespace of its own, and the variables that vm.go sets.
set -euo pipefail
rm -rf build
mkdir -p build/{upper,work,root}
mount -t overlay -o "volatile,lowerdir=${LAYERS:?},upperdir=build/upper,workdir=build/work" layers build/root
root=build/root
put() { install -D -m 644 /dev/stdin "$root$1"; }

put /etc/hostname <<<"${NAME:?}"
put /etc/hosts <<<"127.0.0.1 localhost"$'\n'"::1 localhost"$'\n'"${IPV4:?} $NAME"
tr -d - </proc/sys/kernel/random/uuid | put /etc/machine-id
put /etc/fstab <<<$'/dev/nvme0n1 / ext4 defaults 0 0\n/dev/vda none swap pri=5 0 0'
put /etc/systemd/network/10-eth0.network <<END
[Match]
Name=eth0

[Network]
Address=$IPV4/24
Gateway=${GATEWAY:?}
LinkLocalAddressing=no
DNS=${DNS:?}
END
put /etc/systemd/system.conf <<<$'[Manager]\nDefaultTimeoutStartSec=10min\nDefaultDeviceTimeoutSec=10min'
put /etc/systemd/resolved.conf <<<$'[Resolve]\nFallbackDNS=\nLLMNR=no\nMulticastDNS=no'
# On this processor, downloads with AES would take ten times as long.
put /etc/ssl/openssl.cnf <<END
openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
Ciphersuites = TLS_CHACHA20_POLY1305_SHA256
END
ln -sf ../run/systemd/resolve/stub-resolv.conf $root/etc/resolv.conf
rm -f $root/etc/ssh/ssh_host_* $root/var/lib/dbus/machine-id
ssh-keygen -q -t ed25519 -N '' -C "$NAME" -f $root/etc/ssh/ssh_host_ed25519_key
echo "$IPV4 $(<$root/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts

chroot $root /usr/sbin/useradd --create-home --shell /bin/bash --password '*' "${LOGIN:?}"
put "/etc/sudoers.d/$LOGIN" <<<"$LOGIN ALL=(ALL) NOPASSWD:ALL"
for home in /root "/home/$LOGIN"; do put "$home/.ssh/authorized_keys" <"${KEY:?}.pub"; done
chroot $root chown -R "$LOGIN:" "/home/$LOGIN"
systemctl --quiet --root=$root enable systemd-networkd.service
# These only cost time on an emulated processor. AppArmor is on without its service, which loads the profiles of packages.
systemctl --quiet --root=$root mask user@.service getty.target timers.target cron.service ldconfig.service e2scrub_reap.service \
  apparmor.service systemd-binfmt.service proc-sys-fs-binfmt_misc.automount modprobe@.service systemd-pstore.service \
  systemd-journal-catalog-update.service sys-kernel-{debug,tracing,config}.mount dev-{hugepages,mqueue}.mount

while (($# > 0)); do
  if [[ -d $1 ]]; then mkdir -p "$root$2"; else put "$2" <<<''; fi
  mount --bind -o ro "$1" "$root$2"
  shift 2
done
cp -L $root/boot/vmlinuz-* kernel
rm -f swap.img root.partial
truncate -s 64M swap.img
chmod 600 swap.img
mkswap --quiet swap.img
mkfs.ext4 -q -d $root root.partial 20G
umount --recursive $root
rm -rf build
mv root.partial root.img
