# shellcheck shell=bash disable=SC2154
# What the owner has on the host before its first lease. Each reset must leave all of it.
install_agent 1
mkdir -p /srv/owner
echo 'data of the owner' >/srv/owner/data
cat >/etc/systemd/system/owner-setup.service <<END
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip route add 198.51.100.0/24 via $peer
ExecStart=iptables -A INPUT -s 203.0.113.0/24 -j DROP
# On a real machine, systemd mounts this.
ExecStart=mount -t bpf -o mode=700 bpf /sys/fs/bpf
[Install]
WantedBy=multi-user.target
END
systemctl enable --now owner-setup
if command -v firewall-cmd; then
  firewall-cmd --permanent --add-port=9100/tcp
  firewall-cmd --reload
fi
