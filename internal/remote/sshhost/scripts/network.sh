# Prints links, routes and firewall rules. Writes nothing.

section network-boot-id; printf %s "$(</proc/sys/kernel/random/boot_id)"
section links; ip -o link show
section routes; ip -o -4 route show
section routing-rules; ip -4 rule show
if [[ -d /proc/sys/net/ipv6 ]]; then
  section routes; ip -o -6 route show
fi
if have nft; then section nft; nft --handle --stateless --terse list ruleset; fi
for family in ip ip6; do
  if have "${family}tables-nft-save"; then
    section "${family}tables-nft"; "${family}tables-nft-save"
  elif have "${family}tables-save"; then
    section "${family}tables"; "${family}tables-save"
  fi
  if have "${family}tables-legacy-save" && read -r _ 2>/dev/null <"/proc/net/${family}_tables_names"; then
    section "${family}tables-legacy"; "${family}tables-legacy-save"
  fi
done
