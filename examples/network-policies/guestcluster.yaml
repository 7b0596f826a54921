# For Guestcluster's own namespaces, if they deny all traffic by default.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-controller
  namespace: guestcluster-system
spec:
  # The controller, and the chart's check before an uninstall.
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    # Metrics.
    - from: [{namespaceSelector: {}}]
      ports: [{port: 9090}]
  egress:
    # DNS. OpenShift's pods listen on 5353.
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    # The API server, and the probes of clusters.
    - ports: [{port: 443}, {port: 6443}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guestcluster-bundles
  namespace: guestcluster-bundles
spec:
  # The steps that prepare a bundle, and CDI's pods that read a golden volume.
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    # CDI's controller reads the progress of a clone.
    - from: [{namespaceSelector: {}}]
      ports: [{port: 8443}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    # The API server, and the download.
    - ports: [{port: 443}, {port: 6443}]
    # The target of a clone.
    - to: [{namespaceSelector: {matchLabels: {guestcluster.opdev.io/enabled: "true"}}}]
      ports: [{port: 8443}]
