# Starts a command as a transient unit unless it runs or has succeeded, and
# waits for it. Expects: name, loader, input, seconds.

unit=guestcluster-$name.service
dir=$run_dir/$name.unit
umask 077

# await_end sets attached if it finds the unit running. A command that finds it stopping acts as one that comes after its end.
await_end() {
  local unanswered=0
  while :; do
    case $(systemctl show --value -p ActiveState "$unit") in
    activating) attached=true unanswered=0 ;;
    deactivating) ;;
    '') ((++unanswered < 60)) || return 0 ;; # An upgrade of systemd or libc makes systemd execute itself again.
    *) return 0 ;;
    esac
    sleep 0.5
  done
}

attached=false
[[ ! -d $dir ]] || await_end

if ! $attached && ! [[ -s $dir/code && $(<"$dir/code") == 0 ]]; then
  rm -rf "$dir"
  mkdir "$dir"
  printf %s "$input" >"$dir/input"
  printf '%s\n' 'cd "${0%/*}" && exec <input >stdout 2>stderr && rm input || exit' "($loader)" 'echo $? >code' >"$dir/run"
  # systemd-run also fails if it loses its connection to systemd while the unit runs.
  systemd-run --quiet --collect --unit="$unit" --service-type=oneshot --setenv=LC_ALL=C \
    --property="TimeoutStartSec=$seconds" --property=TimeoutStopSec=5 "$BASH" "$dir/run" || await_end
  rm -f "$dir/input"
fi

if [[ -s $dir/stderr ]]; then tail -c 4000 "$dir/stderr" >&2; fi
if [[ ! -s $dir/code ]]; then
  [[ $(systemctl is-system-running) != stopping ]] || exit "$exit_repeat"
  echo "$unit was stopped, or did not finish within $seconds s" >&2
  exit 1
fi
if [[ -s $dir/stdout ]]; then cat "$dir/stdout"; fi
exit "$(<"$dir/code")"
