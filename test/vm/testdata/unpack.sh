#!/usr/bin/env bash
# unpack.sh DIR makes DIR/root the root of a containerd that has unpacked the image on the standard input.
# It expects namespaces of its own, and containerd and ctr in the PATH.
set -euo pipefail
cd "$1"
mount -t tmpfs tmpfs /run
echo 'version = 3
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
  "io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt"]' >config.toml
containerd --config config.toml --root "$PWD/root" --log-level error &
until [[ -S /run/containerd/containerd.sock ]]; do
  kill -0 $!
  sleep 0.1
done
ctr --namespace k8s.io images import --local -
kill $!
wait $!
