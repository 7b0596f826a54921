# Stops kubelet and its pods. Without its configuration, kubelet does not register again after a reboot.
if [[ -e /var/lib/kubelet/config.yaml ]]; then
  rm /var/lib/kubelet/config.yaml
  sync /var/lib/kubelet
fi
systemctl stop kubelet.service
systemctl kill --signal=KILL kubepods.slice 2>/dev/null || true # kubelet may never have started
