# The flavor kube-vip adds this to the control plane's kubeadmConfigSpec.
files:
- path: /etc/kubernetes/manifests/kube-vip.yaml
  permissions: "0600"
  content: |
    apiVersion: v1
    kind: Pod
    metadata:
      name: kube-vip
      namespace: kube-system
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      # kube-vip elects its leader through the API server of its own host.
      hostAliases:
      - {ip: 127.0.0.1, hostnames: [kubernetes]}
      containers:
      - name: kube-vip
        image: "${KUBE_VIP_IMAGE:=ghcr.io/kube-vip/kube-vip:v1.2.3}"
        args: [manager]
        env:
        - {name: address, value: "${CONTROL_PLANE_ENDPOINT_HOST}"}
        - {name: port, value: "6443"}
        - {name: cp_enable, value: "true"}
        - {name: cp_namespace, value: kube-system}
        - {name: vip_arp, value: "true"}
        - {name: vip_subnet, value: "32"}
        - {name: vip_leaderelection, value: "true"}
        - name: vip_interface
          value: ${KUBE_VIP_INTERFACE:=""}
        - name: vip_nodename
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        securityContext:
          capabilities: {add: [NET_ADMIN, NET_RAW], drop: [ALL]}
        volumeMounts:
        - {name: kubeconfig, mountPath: /etc/kubernetes/admin.conf, readOnly: true}
      volumes:
      - name: kubeconfig
        hostPath:
          path: /etc/kubernetes/admin.conf
          type: File
# On the first control plane, some releases of kubeadm give admin.conf its permissions through the virtual IP.
# kube-vip therefore uses super-admin.conf until kubeadm init has ended.
preKubeadmCommands:
- >-
  if [ -f /run/kubeadm/kubeadm.yaml ]; then
  sed -i 's| path: /etc/kubernetes/admin| path: /etc/kubernetes/super-admin|' /etc/kubernetes/manifests/kube-vip.yaml; fi
postKubeadmCommands:
- >-
  if [ -f /run/kubeadm/kubeadm.yaml ]; then
  sed -i 's| path: /etc/kubernetes/super-admin| path: /etc/kubernetes/admin|' /etc/kubernetes/manifests/kube-vip.yaml; fi
