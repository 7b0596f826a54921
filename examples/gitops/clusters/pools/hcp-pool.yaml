# Create the Secret pull-secret yourself, or with your tool for Secrets.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: hcp-pool
  namespace: clusters
  annotations:
    # Argo CD creates the pool after its namespace and RoleBindings, and deletes those only when it is gone.
    argocd.argoproj.io/sync-wave: "1"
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
    pullSecretRef:
      name: pull-secret
