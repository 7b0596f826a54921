# Prints the files that say where etcd, kubeadm and the kubelet keep their data, and lists that data. Writes nothing.
# Follows places.sh. Expects pairs of arguments: a directory, and a pattern for names in it.
# The variable records may have further lines for the file "data" in the journal, in case a full disk kept them out of it.

section data-records; head -c 65536 "$journal_dir/data" 2>/dev/null || true; printf '\n%s' "${records-}"
for name in admin.conf super-admin.conf; do
  section "$name"; head -c 65536 "/etc/kubernetes/$name" 2>/dev/null || true
done
section homes; cut -d: -f6 < <(cat /etc/passwd; getent passwd -- "$login")

for name in etcd kube-apiserver; do
  section "static-pod $name"; head -c 65536 "/etc/kubernetes/manifests/$name.yaml" 2>/dev/null || true
done
unit_files=({/etc,/run,/usr/lib,/usr/local/lib}/systemd/system/kubelet.service{,.d/*.conf})
mapfile -t environment_files < <(sed -sn 's/^EnvironmentFile=-\?//p' "${unit_files[@]}" 2>/dev/null)
section kubelet-settings
grep -hsIE '^[^#]*--(root|cert)[-_]dir' -- "${unit_files[@]}" "${environment_files[@]}" || true

found=()
while (($# > 0)); do
  print_place "$1"
  for path in "$1"/$2; do
    exists "$path" || continue
    found+=("$path")
    section "data $1/$2"; printf '%s\0' "$path"
    print_place "${path%/*}/"
  done
  shift 2
done
section data-births; ((${#found[@]} == 0)) || printf '%s\0' "${found[@]}" | print_births
