# Prints what a pod network may change. Writes nothing.

section network-boot-id; printf %s "$(</proc/sys/kernel/random/boot_id)"
section links; ip -o link show
section routes; ip -o -4 route show
section routing-rules; ip -4 rule show
section all-addresses; ip -o address show
section all-routes; ip -o -4 route show table all
if [[ -d /proc/sys/net/ipv6 ]]; then
  section routes; ip -o -6 route show
  section all-routes; ip -o -6 route show table all
  section routing-rules6; ip -6 rule show 2>/dev/null || true
fi
section ipsec-policies; ip -o xfrm policy list 2>/dev/null || true
section ebpf-pins; find /sys/fs/bpf/{cilium,calico,ctlb,tcx,netkit,tc/globals/{cilium,cali}_*} -printf '%y %p\n' 2>/dev/null || true
for path in /sys/fs/bpf/tc{,/globals}; do if [[ -d $path ]]; then echo "d $path"; fi; done
if have ipset; then section ipsets; ipset list -name 2>/dev/null || true; fi
if have iscsiadm; then section iscsi-targets; iscsiadm --mode node 2>/dev/null || true; fi
if have tc; then
  section tc-filters
  while read -r _ qdisc _ _ link _; do
    [[ $qdisc == clsact ]] || continue
    for hook in ingress egress; do
      while read -r filter; do echo "dev $link $hook $filter"; done < <(tc filter show dev "$link" "$hook")
    done
  done < <(tc qdisc show)
fi
if have nft; then section nft; nft --handle --stateless --terse list ruleset; fi
for family in ip ip6; do
  if have "${family}tables-nft-save"; then
    section "${family}tables-nft"
    # It ends halfway with code 3 at some rules that were written with nft. Then nft alone shows the tables.
    code=0
    saved=$("${family}tables-nft-save") || code=$?
    if ((code == 0)); then
      printf '%s\n' "$saved"
    elif ((code != 3)) || ! have nft; then
      exit "$code"
    fi
  elif have "${family}tables-save"; then
    section "${family}tables"; "${family}tables-save"
  fi
  if have "${family}tables-legacy-save" && read -r _ 2>/dev/null <"/proc/net/${family}_tables_names"; then
    section "${family}tables-legacy"; "${family}tables-legacy-save"
  fi
done
