# For a namespace with pools or inventories that denies all traffic by default:
#   kubectl apply -n NAMESPACE -f pools.yaml
# A policy cannot name the API server, a router or a host. Add `to` with their addresses if you know them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-steps
spec:
  podSelector:
    matchExpressions:
      - {key: tekton.dev/pipelineRun, operator: Exists}
  policyTypes: [Egress]
  egress:
    # DNS. OpenShift's pods listen on 5353.
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    # The API server, and the APIs of new clusters.
    - ports: [{port: 443}, {port: 6443}]
    # SSH to crc VMs and to hosts.
    - ports: [{port: 22}]
---
# The controller's own policy for each crc VM says who reaches it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-vms
spec:
  podSelector:
    matchLabels:
      kubevirt.io: virt-launcher
    matchExpressions:
      - {key: guestcluster.opdev.io/endpoint, operator: Exists}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    # Registries.
    - ports: [{port: 443}]
---
# CDI fills a VM's disk from a golden volume, or from template.releaseImage.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-disks
spec:
  podSelector:
    matchLabels:
      app: containerized-data-importer
  policyTypes: [Ingress, Egress]
  ingress:
    # The source of a clone, and CDI's controller for the progress.
    - from: [{namespaceSelector: {}}]
      ports: [{port: 8443}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    - ports: [{port: 80}, {port: 443}]
