# Installs or upgrades Guestcluster with OLM v0. Apply resources.yaml first, and set the image of your catalog below.
apiVersion: operators.coreos.com/v1alpha1
kind: CatalogSource
metadata: {name: guestcluster, namespace: guestcluster-system}
spec:
  displayName: Guestcluster
  sourceType: grpc
  image: CATALOG_IMAGE
  # Create this Secret if your registry needs a login.
  secrets: [guestcluster-registry]
  grpcPodConfig: {securityContextConfig: restricted}
---
# Without target namespaces, it selects all.
apiVersion: operators.coreos.com/v1
kind: OperatorGroup
metadata: {name: guestcluster, namespace: guestcluster-system}
---
apiVersion: operators.coreos.com/v1alpha1
kind: Subscription
metadata: {name: guestcluster, namespace: guestcluster-system}
spec:
  name: guestcluster
  channel: candidate
  source: guestcluster
  sourceNamespace: guestcluster-system
  # Each version needs its own resources.yaml.
  installPlanApproval: Manual
