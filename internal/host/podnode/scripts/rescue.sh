# Thaws a node's container from another pod, until the runtime has removed its cgroup. It follows thaw.sh.
# Arguments: the machine's cgroup tree, the container's ID.
freezer=$1/freezer id=$2
[[ -d $freezer ]] || exit 0 # with cgroup v2, SIGKILL ends a frozen process

# The names are those of containerd and CRI-O, with the cgroupfs and the systemd driver.
cgroup=$(find "$freezer/" -type d \( -name "$id" -o -name "cri-containerd-$id.scope" -o -name "*:cri-containerd:$id" \
  -o -name "crio-$id" -o -name "crio-$id.scope" \) -print -quit)
while [[ -d $cgroup ]]; do
  thaw_below "$cgroup"
  sleep 1
done
