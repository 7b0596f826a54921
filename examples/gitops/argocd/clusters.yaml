# Applies the namespaces and the pools. Their sync waves give the order of creation and deletion.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: guestcluster-clusters
  namespace: argocd
  annotations:
    # A parent Application deletes this one, and waits for it, before it uninstalls the controller.
    argocd.argoproj.io/sync-wave: "1"
  finalizers: [resources-finalizer.argocd.argoproj.io]
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform.git
    targetRevision: main
    path: gitops/clusters
    directory: {recurse: true}
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    # The first attempts fail until the chart has installed the CRDs.
    retry:
      limit: 10
      backoff: {duration: 10s, factor: 2, maxDuration: 3m}
