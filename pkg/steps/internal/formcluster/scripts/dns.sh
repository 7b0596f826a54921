# Sends a DNS query from the host and prints the reply in base64, or nothing. Hosts need not have dig.
# Expects: server, port, seconds, and query in escapes. It has no newline, after which printf would begin another datagram.
ask() {
  exec 3<>"/dev/udp/$server/$port" &&
    printf %b "$query" >&3 &&
    timeout "$seconds" dd bs=4096 count=1 status=none <&3 | base64
}
SECONDS=0
until (ask) 2>/dev/null || ((SECONDS < 0 || SECONDS >= 5)); do sleep 0.2; done
