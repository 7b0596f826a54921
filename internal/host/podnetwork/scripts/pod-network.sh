# Connects the pods of this node to those of its peers, and masquerades traffic that leaves the pod network.
# Arguments: once, repeat, or remove SUBNET.
set -euo pipefail
cd "${0%/*}"
# shellcheck source=/dev/null
source ./pod-network.env

# kube-proxy, kube-router and portmap use higher bits.
reply_mark=0x1000/0x1000

# tunnel_end SUBNET sets the addresses of a node's end of the tunnel. They follow from its subnet, so nothing is flooded or learned.
tunnel_end() {
  [[ $1 =~ ^([0-9]+)\.([0-9]+)\.([0-9]+)\. ]]
  gateway=${BASH_REMATCH[0]}1
  printf -v mac 02:67:%02x:%02x:%02x:01 "${BASH_REMATCH[@]:1}"
}

# each_peer FUNCTION calls it with each peer's address and subnet.
each_peer() {
  local address subnet
  while read -r address subnet; do
    [[ -z $address ]] || "$1" "$address" "$subnet"
  done <peers
}

direct_route() { echo "route replace $2 via $1 proto $PROTOCOL"; }

forwarding_entry() {
  tunnel_end "$2"
  echo "fdb replace $mac dev $LINK dst $1 self permanent"
}

tunnel_route() {
  tunnel_end "$2"
  echo "neighbour replace $gateway lladdr $mac dev $LINK nud permanent"
  echo "route replace $2 via $gateway dev $LINK onlink proto $PROTOCOL"
}

reply_route() {
  tunnel_end "$2"
  echo "route replace $1 via $gateway dev $LINK onlink table $PROTOCOL"
}

# route_replies sends a pod's replies to a peer's own address back through the tunnel. add_rules marks them.
route_replies() {
  echo 2 >"/proc/sys/net/ipv4/conf/$LINK/rp_filter"
  each_peer reply_route | ip -force -batch -
  [[ $(ip rule show priority "$PROTOCOL") ]] || ip rule add priority "$PROTOCOL" from "$NODE_CIDR" fwmark "$reply_mark" table "$PROTOCOL"
}

connect() {
  local source
  if ((TUNNEL_MTU == 0)); then
    each_peer direct_route | ip -force -batch -
    return
  fi
  tunnel_end "$NODE_CIDR"
  # Without a device of its own, the tunnel follows the host's route to each peer.
  ip link show "$LINK" &>/dev/null || ip link add "$LINK" address "$mac" type vxlan id 1 local "$NODE_IP" dstport "$PORT" nolearning
  ip link set "$LINK" mtu "$TUNNEL_MTU" up
  source=$gateway
  [[ $KEEP_NODE_SOURCE == false ]] || source=$NODE_IP
  ip address replace "$source/32" dev "$LINK"
  each_peer forwarding_entry | bridge -force -batch -
  each_peer tunnel_route | ip -force -batch -
  [[ $KEEP_NODE_SOURCE == false ]] || route_replies
}

# has_rule TABLE CHAIN MATCH... asks iptables, or nft if iptables cannot read the chain because of an owner's rule.
# To learn how nft prints our rule, it adds that in an empty network namespace.
has_rule() {
  local printed
  if iptables -w -t "$1" -C "${@:2}"; then return 0; fi
  if iptables -w -t "$1" -S "$2" >/dev/null; then return 1; fi
  # shellcheck disable=SC2016 # the inner shell expands these
  printed=$(unshare --net "$BASH" -c 'iptables -t "$1" -A "${@:2}" && nft --stateless list chain ip "$1" "$2"' bash "$@" |
    sed -n '/ counter /p')
  [[ $printed && $(nft --stateless list chain ip "$1" "$2") == *"$printed"$'\n'* ]]
}

# rule TABLE CHAIN MATCH...
rule() {
  local match=(-m comment --comment guestcluster "${@:3}")
  has_rule "$1" "$2" "${match[@]}" 2>/dev/null || iptables -w -t "$1" -A "$2" "${match[@]}"
}

# refuse_services uses a table of its own, because kube-router accepts a pod's packets before the other rules of iptables.
# That includes kube-proxy's for a Service without endpoints. On a node without nftables, such connections time out instead.
refuse_services() {
  nft list table ip guestcluster &>/dev/null || nft "add table ip guestcluster
    add chain ip guestcluster forward { type filter hook forward priority 0; }
    add rule ip guestcluster forward ip saddr $NODE_CIDR ip daddr $SERVICE_CIDR reject" 2>/dev/null || true
}

# What enters the tunnel with another source than a pod's is masqueraded too: the reply would bypass the tunnel.
add_rules() {
  local tunnel_rule=
  if command -v iptables >/dev/null; then
    rule nat POSTROUTING -s "$NODE_CIDR" ! -d "$POD_CIDR" -m addrtype ! --dst-type MULTICAST -j MASQUERADE
    ((TUNNEL_MTU == 0)) || rule nat POSTROUTING -o "$LINK" ! -s "$POD_CIDR" -j MASQUERADE
    if ((TUNNEL_MTU != 0)) && [[ $KEEP_NODE_SOURCE == true ]]; then
      rule mangle PREROUTING -s "$NODE_CIDR" -m conntrack --ctdir REPLY --ctorigdst "$NODE_CIDR" -j MARK --set-xmark "$reply_mark"
    fi
    # A pod that starts before kube-proxy would wait for its connection to time out at the default gateway.
    rule filter FORWARD -s "$NODE_CIDR" -d "$SERVICE_CIDR" -j REJECT
    [[ $KEEP_NODE_SOURCE == false ]] || refuse_services
    # Appended, so that kube-proxy's rules come first. They override a DROP policy.
    rule filter FORWARD -s "$NODE_CIDR" -j ACCEPT
    rule filter FORWARD -d "$NODE_CIDR" -j ACCEPT
  elif ! nft list table ip guestcluster &>/dev/null; then
    ((TUNNEL_MTU == 0)) || tunnel_rule="oifname $LINK ip saddr != $POD_CIDR masquerade"
    nft -f - <<EOF
table ip guestcluster {
  chain forward {
    type filter hook forward priority 0;
    ip saddr $NODE_CIDR ip daddr $SERVICE_CIDR reject
  }
  chain postrouting {
    type nat hook postrouting priority 100;
    ip saddr $NODE_CIDR ip daddr != $POD_CIDR ip daddr != 224.0.0.0/4 masquerade
    $tunnel_rule
  }
}
EOF
  fi
}

# affects_routes EVENT. The kernel drops routes with their link or address without an event,
# so the return of that address's own routes counts too.
affects_routes() {
  [[ "$1 " == *Deleted*" proto $PROTOCOL "* || $1 == *" proto kernel "* || $1 == *" $LINK: "* ]]
}

# repeat restores routes when a network manager or a link flap has removed them, and everything every 30 seconds.
# Routes cannot be added while their interface is down, so that is no reason to exit.
repeat() {
  local event status
  SECONDS=29 # the first round covers what happened before the monitor began
  while :; do
    status=0
    read -r -u 3 -t $((SECONDS < 0 || SECONDS > 29 ? 1 : 30 - SECONDS)) event || status=$?
    if ((status > 128 || SECONDS >= 30)); then
      SECONDS=0
      connect || true
      add_rules
    elif ((status != 0)); then
      echo "ip monitor has ended" >&2
      exit 1
    elif affects_routes "$event"; then
      while read -r -u 3 -t 0 && read -r -u 3 _; do :; done
      connect || true
    fi
  done 3< <(exec ip -4 -oneline monitor route link)
}

# remove SUBNET
remove() {
  sed -i "\\| $1\$|d" peers
  sync --data peers .
  ip route flush exact "$1" proto "$PROTOCOL"
  ((TUNNEL_MTU != 0)) || return 0
  tunnel_end "$1"
  # These fail if an earlier call has removed the entry.
  ip neighbour delete "$gateway" dev "$LINK" 2>/dev/null || true
  bridge fdb delete "$mac" dev "$LINK" self 2>/dev/null || true
}

case $1 in
once)
  connect
  add_rules
  ;;
repeat) repeat ;;
remove) remove "$2" ;;
esac
