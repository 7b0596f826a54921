# thaw_below CGROUP thaws the descendants of a cgroup v1 freezer, in which a frozen process outlasts SIGKILL and keeps
# its PID namespace from ending. Thawing a parent does not thaw a child that was frozen itself.
thaw_below() {
  local state
  shopt -s globstar dotglob nullglob
  for state in "${1:?}"/*/**/freezer.state; do
    echo THAWED 2>/dev/null >"$state" || true # the cgroup may be gone
  done
}
