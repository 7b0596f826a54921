# Hosted clusters that need no load balancer and no catalogs, and have their own networks: docs/pools/hcp.md.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: hcp-network-pool
  namespace: clusters
spec:
  type: hcp
  maxSize: 2
  template:
    releaseImage: quay.io/openshift-release-dev/ocp-release:4.20.42-multi
    hcp:
      apiPublishing: NodePort
      catalogs: None
      podCIDR: 10.200.0.0/14
      serviceCIDR: 172.29.0.0/16
