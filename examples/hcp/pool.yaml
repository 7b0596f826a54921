# Hosted clusters: control planes are pods of this cluster, nodes are VMs.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: hcp-pool
  namespace: clusters
spec:
  type: hcp
  warmSpares: 1
  maxSize: 2
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 2h
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    releaseImage: quay.io/openshift-release-dev/ocp-release:4.20.42-multi
    nodePoolReplicas: 1
    # Without a load balancer, or for other networks: network-pool.yaml.
    pullSecretRef:
      name: pull-secret
