# Prints kube-router's rules for a NetworkPolicy, or nothing if none appear within some seconds. Expects: policy.
for _ in {1..15}; do
  rules=$(iptables -w -S) || true # it can fail while another process replaces the table
  ! grep "^-A KUBE-NWPLCY-.*$policy" <<<"$rules" || break
  sleep 0.2
done
