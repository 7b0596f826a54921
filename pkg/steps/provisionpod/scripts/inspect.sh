# Prints the image's version, the resolvers and the file that storage names, if any. It follows inotify.sh.
# The arguments are the paths that must exist. Expects: storage, inotify, tunnel, unsuitable.

refuse() {
  echo "$*" >&2
  exit "$unsuitable"
}

for path; do
  [[ -e $path ]] || type -P "$path" >/dev/null || refuse "the image is not a node image: it has no $path; use docker.io/kindest/node"
done
((inotify == 0)) || problem=$(check_inotify "$(inotify_need "$inotify")") || refuse "$problem"
# The kernel loads the machine's modules for a new link.
if [[ $tunnel == true && ! -d /sys/module/vxlan ]]; then
  ip link add probe type vxlan id 1 dstport 1 || refuse "the pod network needs the kernel module vxlan; install it on the management node"
  ip link delete probe
fi

printf '%s\0' "$(</kind/version)" "$(awk '$1 == "nameserver" {print $2}' /etc/resolv.conf)"
[[ -z $storage ]] || cat "$storage"
