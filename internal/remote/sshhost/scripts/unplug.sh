# Deletes Kubernetes' links, routes and rules. Expects: claim, boot_id, and pairs of
# arguments: a tool and its input. Verification names what is left.

lock --exclusive
claim_is resetting || exit "$exit_fenced"
# After a reboot they are gone, and the same nft handles identify other rules.
[[ $(</proc/sys/kernel/random/boot_id) == "$boot_id" ]] || set --
while (($# > 0)); do
  printf %s "$2" | case $1 in
    ip) ip -force -batch - ;;
    nft) nft -f - ;;
    *) "$1-restore" --wait --noflush ;;
  esac >&2 || true
  shift 2
done
