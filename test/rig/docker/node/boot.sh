#!/usr/bin/env bash
# Runs before kind's entrypoint. It keeps the node from changing the machine, and does the work of kindnetd.
set -euo pipefail
# shellcheck source=internal/host/podnode/scripts/confine.sh
source /rig/confine.sh
guard_sysctls
guard_devices
# The README raises this limit. The node sees a copy, with the usual default.
echo 128 >/run/sysctls/max_user_instances
mount --bind /run/sysctls/max_user_instances /proc/sys/fs/inotify/max_user_instances

# These are kind's default networks. Each node answers ARP for its own pods, so that none needs a list of the others.
pods=10.244.0.0/16 services=10.96.0.0/16
ip route add "$pods" dev eth0
sysctl --quiet net.ipv4.conf.eth0.proxy_arp=1 net.ipv4.neigh.eth0.proxy_delay=0
iptables-nft -t nat -A POSTROUTING -s "$pods" ! -d "$pods" -j MASQUERADE
# Without a DaemonSet to wait for, CoreDNS can start before kube-proxy. Its first connection would then hang for 30 s.
iptables-nft -A FORWARD -d "$services" -j REJECT

exec /usr/local/bin/entrypoint /sbin/init
