# Prints the smallest MTU of the routes to the peers, which are the arguments. It changes nothing.
# Expects: address, unsuitable.

refuse() {
  echo "$*" >&2
  exit "$unsuitable"
}

if [[ ! -d /sys/module/vxlan ]]; then
  steps=$(modprobe -nv vxlan 2>/dev/null) || refuse "the pod network needs the kernel module vxlan; install it"
  # The dry run also succeeds for a module that a hardening guide has disabled.
  if grep -qE '^install (\S*/)?(true|false)\b' <<<"$steps"; then
    refuse "the pod network needs the kernel module vxlan; remove the install line in /etc/modprobe.d that disables it"
  fi
fi
smallest=65535
for peer; do
  route=$(ip -oneline route get "$peer" from "$address" 2>&1) ||
    refuse "no route from $address to the node at $peer (${route##*: }); add one, or select hosts that reach each other"
  if [[ $route =~ \ mtu\ (lock\ )?([0-9]+) ]]; then
    mtu=${BASH_REMATCH[2]}
  else
    [[ $route =~ \ dev\ ([^ ]+) ]]
    mtu=$(<"/sys/class/net/${BASH_REMATCH[1]}/mtu")
  fi
  smallest=$((mtu < smallest ? mtu : smallest))
done
printf %s "$smallest"
