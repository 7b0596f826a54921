# A pool whose nodes have labels, taints, files, feature gates and a registry without TLS. For trusted jobs only.
apiVersion: v1
kind: ConfigMap
metadata:
  name: audit-policy
  namespace: pod-clusters
data:
  policy.yaml: |
    apiVersion: audit.k8s.io/v1
    kind: Policy
    rules:
      - level: Metadata
        resources: [{resources: [configmaps]}]
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: custom-nodes
  namespace: pod-clusters
spec:
  type: pod
  warmSpares: 1
  maxSize: 2
  template:
    pod:
      image: docker.io/kindest/node:v1.38.0
      workers: 1
      cpuRequest: 250m
      diskLimit: 4Gi
      taintControlPlane: true
      featureGates: {ContextualLogging: false}
      nodes:
        - name: worker-1
          labels:
            topology.kubernetes.io/zone: a
            node-role.kubernetes.io/worker: ""
          taints:
            - {key: example.com/spot, effect: PreferNoSchedule}
          kubeadmPatches: |
            kind: JoinConfiguration
            nodeRegistration:
              kubeletExtraArgs: {max-pods: 50}
      files:
        - path: /etc/kubernetes/audit.yaml
          configMapRef: {name: audit-policy}
          key: policy.yaml
      kubeadmPatches: |
        kind: ClusterConfiguration
        encryptionAlgorithm: RSA-2048
        apiServer:
          extraArgs: {audit-policy-file: /etc/kubernetes/audit.yaml, audit-log-path: /var/log/audit/audit.log}
          extraVolumes:
            - {name: audit-policy, hostPath: /etc/kubernetes/audit.yaml, mountPath: /etc/kubernetes/audit.yaml, pathType: File}
            - {name: audit-log, hostPath: /var/log/audit, mountPath: /var/log/audit, pathType: DirectoryOrCreate}
      plainHTTPRegistries: [registry.example.com:5000]
      containerdPatches:
        - |
          [plugins."io.containerd.grpc.v1.cri".registry.mirrors."localhost:5001"]
            endpoint = ["http://registry.example.com:5000"]
