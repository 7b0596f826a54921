# Installs Guestcluster with OLM v1. Apply resources.yaml first, and set the image of your catalog below.
# Run "uninstall.sh --clusters-only" before you delete the ClusterExtension: it destroys the clusters
# while the controller still runs, and lets OLM delete the CRDs.
apiVersion: olm.operatorframework.io/v1
kind: ClusterCatalog
metadata: {name: guestcluster}
spec:
  source:
    type: Image
    image: {ref: CATALOG_IMAGE}
---
# OLM before 1.11 installs as this ServiceAccount, which must create CRDs and grant the controller's ClusterRole.
apiVersion: v1
kind: ServiceAccount
metadata: {name: guestcluster-installer, namespace: guestcluster-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: guestcluster-installer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: guestcluster-installer, namespace: guestcluster-system}]
---
apiVersion: olm.operatorframework.io/v1
kind: ClusterExtension
metadata: {name: guestcluster}
spec:
  namespace: guestcluster-system
  serviceAccount: {name: guestcluster-installer}
  source:
    sourceType: Catalog
    catalog:
      packageName: guestcluster
      # Pinned, because each version needs its own resources.yaml.
      version: "BUNDLE_VERSION"
      # A catalog with one version has no upgrade path.
      upgradeConstraintPolicy: SelfCertified
      selector:
        matchLabels: {olm.operatorframework.io/metadata.name: guestcluster}
  install:
    # This check refuses every change that it cannot classify, such as a new validation rule.
    preflight: {crdUpgradeSafety: {enforcement: None}}
