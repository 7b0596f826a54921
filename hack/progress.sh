# Sourced by scripts that print one line per stage and keep the details in a log.

# open_log NAME starts an empty log beside the rig's cache.
open_log() {
  log_name=$1
  log=${RIG_CACHE:-$HOME/.cache/guestcluster-rig}/$1.log
  mkdir -p "${log%/*}"
  : >"$log"
  echo "$log_name: details are in $log"
}

# stage TITLE COMMAND... runs a command and exits with the end of its output if it fails.
stage() {
  local title=$1 began=$SECONDS status=0 first=$(($(wc -l <"$log") + 1))
  shift
  "$@" 2>&1 | tee -a "$log" | show_progress "$title" || status=${PIPESTATUS[0]}
  if [ "$status" -ne 0 ]; then
    tail -n "+$first" "$log" | tail -n 25 >&2
    echo "$log_name: failed after $SECONDS s: $title; see $log" >&2
    exit "$status"
  fi
  printf '%5d s  %s\n' $((SECONDS - began)) "$title"
}

# show_progress TITLE prints the latest line of its input at intervals, also while the input is silent.
show_progress() {
  local interval=${PROGRESS_SECONDS:-30} began=$SECONDS shown=$SECONDS line latest=working timeout=-t1
  # macOS has bash 3, whose read reports a timeout like the end of the input.
  [[ $BASH_VERSION != 3.* ]] || timeout=
  while IFS= read -r $timeout line || [ $? -gt 128 ]; do
    latest=${line:-$latest}
    if [ $((SECONDS - shown)) -ge "$interval" ]; then
      shown=$SECONDS
      printf '           %s, %d s so far: %.80s\n' "$1" $((SECONDS - began)) "${latest#\[??:??\] }" # without the rig's clock
    fi
  done
}
