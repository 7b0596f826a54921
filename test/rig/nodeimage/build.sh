#!/usr/bin/env bash
# build.sh DEBIAN KIND replaces files/ and images.tar in the working directory by layer.tar and its digest.
# It follows images/base/Dockerfile and pkg/build/nodeimage in KIND, and expects mount and PID namespaces of its own.
set -euo pipefail
debian=$1 kind=$2
umask 022
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C TMPDIR=/tmp
mkdir upper work root
mount -t overlay -o "volatile,lowerdir=$debian,upperdir=upper,workdir=work" image root
mount -t proc -o ro proc root/proc
mkdir -p root/var/{cache/apt,lib/apt/lists}
for scratch in run tmp var/cache/apt var/lib/apt/lists; do mount -t tmpfs scratch "root/$scratch"; done
for file in /etc/resolv.conf /etc/hosts; do
  : >"root$file"
  mount --bind -o ro "$file" "root$file"
done

# The test hosts' Debian has services that a node lacks.
DEBIAN_FRONTEND=noninteractive SUDO_FORCE_REMOVE=yes chroot root bash -ec '
  apt-get -qq -o Acquire::Languages=none --error-on=any update
  apt-get -qq install --purge --no-install-recommends conntrack ethtool jq libseccomp2 pigz \
    openssh-{server,sftp-server,client}- sudo- cron- dbus{,-bin,-daemon,-system-bus-common}- libpam-systemd- systemd-sysv-'
rm -rf root/var/lib/dbus root/usr/share/{doc,info,locale,man}/* root/var/log/*
: >root/etc/machine-id
: >root/etc/hostname

cp -r --no-preserve=mode "$kind/images/base/files/." root
chmod 755 root/usr/local/bin/* root/kind/bin/*
cp -rL files/. root
rm -f root/lib/systemd/system/{{multi-user,local-fs,basic}.target.wants/*,sockets.target.wants/*{udev,initctl}*} \
  root/lib/systemd/system/sysinit.target.wants/systemd-tmpfiles-setup.service root/etc/systemd/system/*.wants/*
echo ReadKMsg=no >>root/etc/systemd/journald.conf
ln -s /usr/lib/systemd/systemd root/sbin/init
mkdir -p root/etc/kubernetes/manifests
chroot root systemctl --quiet enable kubelet.service containerd.service undo-mount-hacks.service
chroot root systemctl --quiet mask systemd-binfmt.service
chroot root ctr oci spec |
  chroot root jq '.hooks.createContainer += [{path: "/kind/bin/mount-product-files.sh"}] | del(.process.rlimits)' >root/etc/containerd/cri-base.json
# The rig may lack CAP_SYS_RESOURCE. Upstream's entrypoint makes this change in a user namespace.
sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' root/etc/containerd/config.toml

echo 'version = 3
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime", "io.containerd.nri.v1.nri"]' >root/tmp/import.toml
unshare --net chroot root containerd --config /tmp/import.toml --log-level error &
containerd=$!
until [[ -S root/run/containerd/containerd.sock ]]; do
  kill -0 $containerd
  sleep 0.1
done
chroot root ctr --namespace k8s.io images import --local --label io.cri-containerd.pinned=pinned --all-platforms --no-unpack --digests - <images.tar
kill $containerd
wait $containerd

umount root/{proc,run,tmp,var/cache/apt,var/lib/apt/lists,etc/resolv.conf,etc/hosts}
tar --create --numeric-owner --exclude './dev/*' --directory root --file layer.tar .
umount root
rm -rf upper work root files images.tar
printf sha256:%s "$(sha256sum layer.tar | cut -d ' ' -f 1)" >digest
