# Installs the chart. Run check-crds.sh first: see docs/install/gitops.md.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: guestcluster
  namespace: argocd
  # Deleting the Application uninstalls. Delete all clusters first, because Argo CD can skip the chart's check.
  finalizers: [resources-finalizer.argocd.argoproj.io]
spec:
  project: default
  source:
    # Write the registry without oci://.
    repoURL: registry.example.com/guestcluster/charts
    chart: guestcluster
    targetRevision: 0.1.0
    helm:
      valuesObject:
        logLevel: info
  destination:
    server: https://kubernetes.default.svc
    namespace: guestcluster-system
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true]
    managedNamespaceMetadata:
      labels:
        pod-security.kubernetes.io/enforce: restricted
        pod-security.kubernetes.io/warn: restricted
    # Tekton's webhook may not be ready yet.
    retry:
      limit: 10
      backoff: {duration: 10s, factor: 2, maxDuration: 3m}
