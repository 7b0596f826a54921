# The pod network of the tests: test/rig/cmd/podnetwork.
apiVersion: v1
kind: ServiceAccount
metadata: {name: podnetwork, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: podnetwork}
rules: [{apiGroups: [""], resources: [nodes], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: podnetwork}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: podnetwork}
subjects: [{kind: ServiceAccount, name: podnetwork, namespace: kube-system}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: podnetwork, namespace: kube-system}
spec:
  selector:
    matchLabels: {app: podnetwork}
  template:
    metadata:
      labels: {app: podnetwork}
    spec:
      serviceAccountName: podnetwork
      hostNetwork: true
      tolerations: [{operator: Exists}]
      volumes: [{name: config, hostPath: {path: /etc/cni/net.d, type: DirectoryOrCreate}}]
      containers:
      - name: podnetwork
        image: downloads.hosts.rig.test/podnetwork:latest
        command: [/podnetwork]
        env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        securityContext: {capabilities: {add: [NET_ADMIN]}}
        volumeMounts: [{name: config, mountPath: /etc/cni/net.d}]
