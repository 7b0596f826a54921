# Applies a template's own settings. The arguments are the path, the mode and the content in base64 of each file.
# Expects: work_dir, containerd_config, unsuitable.

refuse() {
  echo "$*" >&2
  exit "$unsuitable"
}

while (($# > 0)); do
  base64 --decode <<<"$3" | put_file "$work_dir/files$1" "$2"
  shift 3
done
problem=$(place_files 2>&1) || refuse "template.pod.files: $problem"

[[ -z $containerd_config ]] || printf %s "$containerd_config" | put_file /etc/containerd/config.toml 644
# The files can be units, certificates or settings that containerd reads when it starts.
systemctl daemon-reload
refusal="containerd refuses template.pod.containerdPatches or files"
if ! systemctl restart containerd.service 2>/dev/null; then
  journalctl --sync || true
  refuse "$refusal: $(journalctl --quiet --output=cat --lines=1 _SYSTEMD_UNIT=containerd.service)"
fi
# containerd keeps running without a plugin whose settings are invalid.
problem=$(ctr plugins list --detailed type==io.containerd.cri.v1 id==cri 2>&1 | sed -n 's/^\s*Message:\s*//p')
[[ -z $problem ]] || refuse "$refusal: ${problem%%$'\n'*}"
