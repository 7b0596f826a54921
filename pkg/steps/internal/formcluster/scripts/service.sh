# Prints nothing if a Service answers within some seconds, and otherwise kube-proxy's last error. Expects: server.
# Each attempt has a new connection, because one that precedes kube-proxy's rules is never translated.
for _ in {1..15}; do
  # shellcheck disable=SC2016 # the inner shell expands $0
  if timeout 0.2 bash -c 'exec 3<>"/dev/tcp/$0/443"' "$server" 2>/dev/null; then exit 0; fi
  sleep 0.1
done
error=$(grep -h ' E[0-9]\{4\} ' /var/log/pods/kube-system_kube-proxy-*/*/*.log 2>/dev/null | tail -n 1) || true
echo "kube-proxy's last error: ${error:-none}"
