# Sends a DNS query from the host and prints the reply in base64, or nothing. Hosts need not have dig.
ask() {
  exec 3<>"/dev/udp/$server/$port" &&
    base64 --decode <<<"$query" >&3 &&
    timeout 0.5 dd bs=4096 count=1 status=none <&3 | base64
}
for _ in {1..10}; do
  (ask) 2>/dev/null && break
  sleep 0.2
done
