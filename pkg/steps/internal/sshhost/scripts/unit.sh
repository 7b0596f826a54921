# Starts a command as a transient unit unless it runs or has succeeded, and
# waits for it. Expects: name, loader, input, seconds.

unit=guestcluster-$name.service
dir=$run_dir/$name.unit
umask 077

attached=false
while [[ -d $dir ]]; do
  case $(systemctl show --value -p ActiveState "$unit") in
  activating) attached=true ;;
  deactivating) ;; # A command that finds the unit stopping acts as one that comes after its end.
  *) break ;;
  esac
  sleep 0.5
done

if ! $attached && ! [[ -s $dir/code && $(<"$dir/code") == 0 ]]; then
  rm -rf "$dir"
  mkdir "$dir"
  printf %s "$input" >"$dir/input"
  printf '%s\n' 'cd "${0%/*}" && exec <input >stdout 2>stderr && rm input || exit' "($loader)" 'echo $? >code' >"$dir/run"
  systemd-run --quiet --collect --unit="$unit" --service-type=oneshot --setenv=LC_ALL=C \
    --property="TimeoutStartSec=$seconds" "$BASH" "$dir/run" || rm -f "$dir/input"
fi

if [[ -s $dir/stderr ]]; then tail -c 4000 "$dir/stderr" >&2; fi
if [[ ! -s $dir/code ]]; then
  [[ $(systemctl is-system-running) != stopping ]] || exit "$exit_repeat"
  echo "$unit was stopped, or did not finish within $seconds s" >&2
  exit 1
fi
if [[ -s $dir/stdout ]]; then cat "$dir/stdout"; fi
exit "$(<"$dir/code")"
