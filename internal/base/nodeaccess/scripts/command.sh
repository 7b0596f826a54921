# Runs a command so that it outlives the exec's connection, which passes through the kubelet and containerd.
# The arguments are a function and its own. The state is in the working directory.
#
# start and resume never exit with 0, which is what a client sees of a broken connection.
succeeded=100 ended=101 lost=102
# Bytes that are kept of each stream. All three fit into a pod's /dev/shm.
limit=$((16 << 20))

# record FILE copies its input, and keeps the start of it. It goes on when its reader ends.
record() {
  ulimit -f $((limit >> 10))
  trap '' XFSZ PIPE
  exec tee -ap "$1" 2>/dev/null
}

# pump is all that touches the connection, so that resume can detach the command.
pump() {
  echo $BASHPID >>pumps
  exec cat 2>/dev/null
}

# ours PID is false for a process that has ended, even if another has its ID.
ours() { [[ /proc/$1/cwd -ef . ]]; }

detach() {
  local pid
  while read -r pid; do
    if ours "$pid"; then kill "$pid"; fi
  done <pumps
}

with_pipes() {
  local input out err code
  mkfifo out.pipe err.pipe
  record out <out.pipe | pump &
  out=$!
  record err <err.pipe | pump >&2 &
  err=$!
  exec 2>/dev/null {input}<&0 # bash would report the signal that ends the command
  # This pipe has no name, because opening a named one as /dev/stdin blocks once the input has ended.
  # The file in.closed exists before the command can read the end of its input.
  exec < <({ (pump) <&"$input"; touch in.closed; } | record in)
  exec {input}<&-
  (echo $BASHPID >pid && exec setsid "$@") >out.pipe 2>err.pipe
  code=$?
  [[ -e in.closed ]] || touch ended.first
  echo $code >status
  exec </dev/null
  wait "$out" "$err"
}

with_terminal() {
  stty rows "${1%x*}" cols "${1#*x}"
  shift
  exec 2>/dev/null
  (echo $BASHPID >pid && exec "$@" 2>&1)
  echo $? >status
}

finish() {
  [[ $(<status) == 0 ]] && exit $succeeded
  exit $ended
}

# start SIZE COMMAND... takes ROWSxCOLUMNS for a terminal, and otherwise an empty size.
start() {
  trap : HUP INT QUIT TERM
  touch in out err pumps
  (
    trap : HUP INT QUIT TERM
    echo $BASHPID >supervisor
    if [[ $1 ]]; then with_terminal "$@"; else with_pipes "${@:2}"; fi
    detach
  )
  # containerd does not end an exec while unread input fills its pipe. It closes the input once the output has ended.
  if [[ ! $1 ]]; then timeout 60 cat <&0 &>/dev/null & fi
  finish
}

await_start() {
  for _ in {1..100}; do
    [[ -s pid ]] && return
    sleep 0.1
  done
  exit $lost
}

# follow FILE OFFSET prints the rest of a stream.
follow() {
  if ours "$(<supervisor)"; then
    tail -c "+$(($2 + 1))" -f -s 0.1 --pid="$(<supervisor)" "$1" 2>/dev/null
  else
    tail -c "+$(($2 + 1))" "$1"
  fi
}

# resume OUT ERR prints what follows the bytes that the client has.
resume() {
  await_start
  detach 2>/dev/null
  (($(stat -c %s out) < limit && $(stat -c %s err) < limit)) || exit $lost
  follow err "$2" >&2 &
  follow out "$1"
  wait
  [[ -s status ]] || exit $lost
  finish
}

# result prints the exit status and the size of each stream, or -1 for one that was not kept whole.
# Its last line says whether the command ended while its input was still open.
result() {
  local size
  cat status
  for size in $(stat -c %s in out err); do
    echo $((size < limit ? size : -1))
  done
  if [[ -e ended.first ]]; then echo true; else echo false; fi
}

# signal NUMBER reaches the command's process group. In a terminal, the command may have none of its own.
signal() {
  await_start
  kill "-$1" -- "-$(<pid)" 2>/dev/null || [[ -s status ]] || kill "-$1" "$(<pid)" || true
}

"$@"
