# Deletes what is new in Kubernetes' paths. Follows stop.sh.
# Expects pairs of arguments: root PATH, path PATH and mount PATH from the baseline, and empty PATH.

declare -A kept=() kept_mounts=()
roots=("$(realpath -m "$work_dir")" "$run_dir" /run/netns/{cni,cilium}-*)
while (($# > 0)); do
  case $1 in
    root) roots+=("$2") ;;
    path) kept[$2]=1 ;;
    empty) roots+=("$2") kept[$2]=1 ;;
    mount) kept_mounts[$2]+=x ;;
  esac
  shift 2
done
for file in "${entries[@]}"; do
  if read_entry "$file" && [[ ${entry[0]} == tree ]]; then
    parent=$(realpath -m -- "${entry[1]%/*}/")
    roots+=("${parent%/}/${entry[1]##*/}")
  fi
done

# list_mounts sets the array mounts to the mount points at or below a root, and
# new_mounts to those that the baseline lacks, the latest first.
list_mounts() {
  local -A seen=()
  local target root
  mounts=() new_mounts=()
  while read -r _ _ _ _ target _; do
    printf -v target %b "${target//\\/\\0}"
    for root in "${roots[@]}"; do
      [[ $target/ == "$root"/* ]] || continue
      mounts+=("$target")
      seen[$target]+=x
      if [[ ${seen[$target]} > ${kept_mounts[$target]-} ]]; then new_mounts=("$target" "${new_mounts[@]}"); fi
      break
    done
  done </proc/self/mountinfo
}

unmount_new() {
  local target
  for _ in {1..10}; do
    list_mounts
    ((${#new_mounts[@]} > 0)) || return 0
    # Otherwise an unmount below a recursive bind propagates to the owner's original.
    for target in "${new_mounts[@]}"; do
      if [[ ${new_mounts[*]} == *"$target"/* ]]; then timeout 10 mount --no-canonicalize --make-rprivate "$target" || true; fi
    done
    timeout 30 umount --lazy --no-canonicalize --internal-only -- "${new_mounts[@]}" || true
  done
  echo "cannot unmount ${new_mounts[0]}; nothing was deleted" >&2
  exit 1
}

# collect PATH DEPTH adds what is new to the array doomed. It follows no symbolic
# link, and enters a mount only where the owner gave a root a volume of its own.
collect() {
  local target child keep=${kept[$1]-}
  for target in "${mounts[@]}"; do
    if [[ $target == "$1" && $2 != 0 ]]; then return; fi
    if [[ $target/ == "$1"/* ]]; then keep=1; fi
  done
  if [[ ! $keep ]]; then
    doomed+=("$1")
  elif [[ -d $1 && ! -L $1 ]] && (($2 < path_depth)); then
    for child in "$1"/*; do collect "$child" $(($2 + 1)); done
  fi
}

unmount_new
# Cilium renames the other networks' configuration files.
for path in "${!kept[@]}"; do
  if ! exists "$path" && exists "$path.cilium_bak"; then mv -T -- "$path.cilium_bak" "$path"; fi
done
shopt -s dotglob
doomed=()
for root in "${roots[@]}"; do
  # A parent that has become a symbolic link leads to something else.
  if exists "$root" && cd -P -- "${root%/*}/" && [[ ${PWD%/} == "${root%/*}" ]]; then collect "$root" 0; fi
done
cd /
shopt -u dotglob
remove_trees "${doomed[@]}"
