ARG NODE_IMAGE
FROM $NODE_IMAGE
COPY boot.sh confine.sh kindnet.template /rig/
COPY default-cni.yaml /kind/manifests/
COPY hosts.toml /etc/containerd/certs.d/_default/
COPY --chmod=755 crictl.sh /usr/local/bin/crictl
RUN --network=none sed -i 's/$/ --fail-cgroupv1=false/' /etc/default/kubelet && \
  printf '[plugins."io.containerd.grpc.v1.cri".cni]\nconf_template = "/rig/kindnet.template"\n' >>/etc/containerd/config.toml
ENTRYPOINT ["/bin/bash", "/rig/boot.sh"]
