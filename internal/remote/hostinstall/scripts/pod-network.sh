# Routes to the pods of other nodes, and masquerading for traffic that leaves the pod network.
set -euo pipefail

# rule TABLE CHAIN MATCH...
rule() {
  local match=(-m comment --comment guestcluster "${@:3}")
  iptables -w -t "$1" -C "$2" "${match[@]}" 2>/dev/null || iptables -w -t "$1" -A "$2" "${match[@]}"
}

apply() {
  ip -batch /etc/guestcluster/routes
  if command -v iptables >/dev/null; then
    rule nat POSTROUTING -s "$NODE_CIDR" ! -d "$POD_CIDR" -m addrtype ! --dst-type MULTICAST -j MASQUERADE
    # A pod that starts before kube-proxy would wait for its connection to time out at the default gateway.
    rule filter FORWARD -s "$NODE_CIDR" -d "$SERVICE_CIDR" -j REJECT
    # Appended, so that kube-proxy's rules come first. They override a DROP policy.
    rule filter FORWARD -s "$NODE_CIDR" -j ACCEPT
    rule filter FORWARD -d "$NODE_CIDR" -j ACCEPT
  elif ! nft list table ip guestcluster &>/dev/null; then
    nft -f - <<EOF
table ip guestcluster {
  chain forward {
    type filter hook forward priority 0;
    ip saddr $NODE_CIDR ip daddr $SERVICE_CIDR reject
  }
  chain postrouting {
    type nat hook postrouting priority 100;
    ip saddr $NODE_CIDR ip daddr != $POD_CIDR ip daddr != 224.0.0.0/4 masquerade
  }
}
EOF
  fi
}

# A link flap or a restart of the network manager or the firewall removes routes and rules.
case $1 in
once) apply ;;
repeat) while sleep 30; do apply; done ;;
esac
