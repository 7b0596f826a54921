# Reboots the host unless it has left a boot already, and prints "pending" until then. Expects: claim, boot_id.

if [[ $(</proc/sys/kernel/random/boot_id) != "$boot_id" ]]; then
  timeout 300 systemctl is-system-running --wait >/dev/null 2>&1 || true
  exit 0
fi
claim_is resetting || exit "$exit_fenced"
[[ $(systemctl is-system-running) == stopping ]] || systemctl reboot
echo pending
