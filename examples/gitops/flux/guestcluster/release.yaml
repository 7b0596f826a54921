# The chart does not contain its namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: guestcluster-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: guestcluster
  namespace: flux-system
spec:
  interval: 1h
  url: oci://registry.example.com/guestcluster/charts/guestcluster
  ref: {tag: 0.1.0}
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: guestcluster
  namespace: flux-system
spec:
  interval: 10m
  chartRef: {kind: OCIRepository, name: guestcluster}
  releaseName: guestcluster
  targetNamespace: guestcluster-system
  storageNamespace: guestcluster-system
  # Retry instead of uninstalling or rolling back. A rollback restores earlier CRDs, and objects lose fields.
  install:
    strategy: {name: RetryOnFailure}
  upgrade:
    strategy: {name: RetryOnFailure}
  values:
    # Flux cannot recover a release whose uninstall hook has failed.
    uninstallCheck:
      enabled: false
