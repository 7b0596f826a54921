# A machine that joins the cluster and never finishes its bootstrap.
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata: {name: slow}
spec:
  joinConfiguration:
    nodeRegistration: {ignorePreflightErrors: [SystemVerification]}
  users: [{name: tenant, sudo: "ALL=(ALL) NOPASSWD:ALL"}]
  files: [{path: /srv/written, owner: "root:root", permissions: "0600", encoding: base64, content: d3JpdHRlbgo=}]
  postKubeadmCommands: [sleep 3600]
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: SSHMachine
metadata: {name: slow}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: slow}
spec:
  clusterName: demo
  version: v1.38.0
  bootstrap:
    configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: slow}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: SSHMachine, name: slow}
