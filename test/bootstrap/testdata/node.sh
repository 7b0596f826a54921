# Prepares a test host as the installer prepares a bootstrap node: a container runtime, a kubelet and etcd.
fetch() { curl -fsS --cacert /assets/mirror.crt "$MIRROR/$1"; }
cd /usr/local/bin
fetch "github.com/containerd/containerd/releases/download/$CONTAINERD/containerd-${CONTAINERD#v}-linux-$ARCH.tar.gz" | tar -xzC ..
fetch "github.com/opencontainers/runc/releases/download/$RUNC/runc.$ARCH" >runc
for name in kubelet kubeadm; do fetch "dl.k8s.io/release/$KUBERNETES/bin/linux/$ARCH/$name" >$name; done
chmod +x ./*
images=$(kubeadm config images list --kubernetes-version "$KUBERNETES" --image-repository "$REPOSITORY")

cd /assets
for name in etcd kube-apiserver pause; do
  sed -i "s|IMAGE_$name|$(grep "/$name:" <<<"$images")|" containerd.toml etcd.yaml bootstrap-manifests/* manifests/*
done
install -D etcd.yaml /etc/kubernetes/manifests/etcd.yaml
cat >kubelet.yaml <<'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: /etc/kubernetes/manifests
failCgroupV1: false
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 1%, imagefs.available: 1%}
END
systemd-run --unit=containerd -p Type=notify -p Delegate=yes -E SSL_CERT_FILE=/assets/mirror.crt containerd --config /assets/containerd.toml
systemd-run --unit=kubelet -p Restart=always -p RestartSec=2 kubelet --config /assets/kubelet.yaml --kubeconfig /assets/auth/kubeconfig-kubelet
