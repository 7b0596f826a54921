#!/usr/bin/env bash
# Prints what a reset must restore. It shares no code with the reset's verification.
sort /proc/swaps | awk '{ print "swap", $1, $5 }'
grep -oE '^(overlay|br_netfilter) ' /proc/modules
cat /sys/kernel/security/apparmor/profiles
sysctl net.ipv4.ip_forward vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops net.netfilter.nf_conntrack_max
find /etc/{firewalld,systemd/system,sysctl.d,modules-load.d} /usr/local /opt | sort
find /sys/fs/cgroup -maxdepth 1 -name 'kube*'
ip -brief address
ip route
# firewalld keeps the chains of a zone that had sources, and iptables keeps its built-in chains. Neither has an effect.
nft --stateless list ruleset | grep -E 'KUBE|CNI|guestcluster|10\.[0-9]+\.|(jump|goto) \w+_trusted$'
true
