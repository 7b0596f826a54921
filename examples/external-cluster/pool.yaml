apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: cloud-pool
  namespace: clusters
spec:
  type: custom
  maxSize: 1
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 1
  provisioning:
    pipeline: create-cloud-cluster
    deprovisionPipeline: delete-cloud-cluster
    timeout: 15m
  template:
    exposure:
      type: External
    workspaces:
      - name: credentials
        secret: {secretName: example-cloud}
      - name: handoff
        volumeClaimTemplate:
          spec:
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 1Gi}}
    params:
      cli-image: ghcr.io/fluxcd/flux-cli:v2.7.2
      # Your build of examples/custom-topology/Dockerfile.
      image: registry.example.com/guest-kubernetes:latest
