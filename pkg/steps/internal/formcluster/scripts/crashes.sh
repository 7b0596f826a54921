# Prints a record for each control-plane container that has been restarted and does not run: a line with its name and
# its restarts, then the first line of its log and the last three, or the line of a panic.
# It reads files, because no API server may be running. Expects: logs.
for folder in "$logs"/kube-system_*/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler}; do
  name=${folder##*/}
  restarts=0
  for file in "$folder"/*.log; do
    if [[ $file =~ /([0-9]+)\.log$ ]] && ((BASH_REMATCH[1] > restarts)); then restarts=${BASH_REMATCH[1]}; fi
  done
  file=$folder/$restarts.log
  [[ $restarts != 0 && -s $file && $file -nt $work_dir/kubeadm.started ]] || continue
  if grep -qsxF -- "${name:0:15}" /proc/[0-9]*/comm; then continue; fi
  printf '%s %s\n%s\n%s\0' "$name" "$restarts" "$(head -n 1 "$file")" "$(grep -m 1 -E '^[^ ]+ stderr F (panic|fatal error): ' "$file" || tail -n 3 "$file")"
done
