# Prints the smallest MTU of the routes to the peers, which are the arguments. It changes nothing.
# Expects: address, unsuitable.

refuse() {
  echo "$*" >&2
  exit "$unsuitable"
}

# Only commands on a host have the function can_load. A node that is a pod has already loaded the module.
if [[ ! -d /sys/module/vxlan ]] && ! can_load vxlan; then
  refuse "the pod network needs the kernel module vxlan; install it, or remove what disables it:" \
    "an install line in /etc/modprobe.d, or the sysctl kernel.modules_disabled"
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
