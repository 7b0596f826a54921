# Tries the extensions of kube-router's rules for pods, in a network namespace of its own. Expects: unsuitable.

# try MODULE RULE...
try() {
  local problem
  problem=$(unshare --net iptables -w -A FORWARD "${@:2}" 2>&1) && return
  echo "the kernel refuses the rule ${*:2}: ${problem//$'\n'/ }; install the module $1 on the management node" >&2
  exit "$unsuitable"
}

try xt_physdev -m physdev --physdev-is-bridged
try xt_NFLOG -j NFLOG --nflog-group 100
try nft_limit -m limit --limit 10/minute
