# Runs of Pipeline prepare-bundle have ServiceAccount default of namespace
# guestcluster-bundles, so that a plain `tkn pipeline start` works. Names of
# volumes and Secrets follow from the bundle's version: a Role cannot list them.
# The namespace holds nothing else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: prepare-bundle
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, create, patch]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch]
- apiGroups: [tekton.dev]
  # Whether the run that has locked a volume still lives.
  resources: [pipelineruns]
  verbs: [get]
# Steps report refused writes.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: prepare-bundle
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: prepare-bundle
subjects:
- kind: ServiceAccount
  name: default
  namespace: guestcluster-bundles
---
# To find the default class for virtualization.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-prepare-bundle
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-prepare-bundle
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-prepare-bundle
subjects:
- kind: ServiceAccount
  name: default
  namespace: guestcluster-bundles
---
# CAs to trust for downloads, key ca-bundle.crt. OpenShift fills it in with the
# cluster's own; elsewhere it may stay empty. No data here: an upgrade must not
# take away what was filled in.
apiVersion: v1
kind: ConfigMap
metadata:
  name: trusted-ca
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
    config.openshift.io/inject-trusted-cabundle: "true"
