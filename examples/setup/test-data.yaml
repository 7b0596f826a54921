# A setup Pipeline whose two Tasks share files, and a pool that runs it. Apply it after examples/custom-topology.
apiVersion: tekton.dev/v1
kind: Task
metadata: {name: write-manifests, namespace: clusters}
spec:
  description: Write manifests to a workspace, as git-clone would.
  params: [{name: image}]
  workspaces: [{name: output}]
  stepTemplate:
    env: [{name: HOME, value: /tekton/home}]
    computeResources:
      requests: {cpu: 20m, memory: 64Mi}
      limits: {memory: 256Mi}
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
  steps:
    - name: write
      image: $(params.image)
      script: |
        mkdir $(workspaces.output.path)/deploy
        kubectl create configmap test-data --namespace=default --from-literal=writer="$(id -u)" \
          --dry-run=client --output=yaml >$(workspaces.output.path)/deploy/test-data.yaml
---
apiVersion: tekton.dev/v1
kind: Task
metadata: {name: apply-manifests, namespace: clusters}
spec:
  description: Apply the manifests in a workspace.
  params: [{name: image}]
  workspaces: [{name: manifests}, {name: kubeconfig}]
  stepTemplate:
    env: [{name: HOME, value: /tekton/home}]
    computeResources:
      requests: {cpu: 20m, memory: 64Mi}
      limits: {memory: 256Mi}
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
  steps:
    - name: apply
      image: $(params.image)
      env: [{name: KUBECONFIG, value: $(workspaces.kubeconfig.path)/kubeconfig}]
      script: kubectl apply --server-side --filename=$(workspaces.manifests.path)/deploy
---
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: install-test-data, namespace: clusters}
spec:
  params: [{name: image}]
  workspaces: [{name: source}, {name: kubeconfig}]
  tasks:
    - name: write
      taskRef: {name: write-manifests}
      params: [{name: image, value: $(params.image)}]
      workspaces: [{name: output, workspace: source}]
    - name: apply
      runAfter: [write]
      taskRef: {name: apply-manifests}
      params: [{name: image, value: $(params.image)}]
      workspaces: [{name: manifests, workspace: source}, {name: kubeconfig, workspace: kubeconfig}]
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: test-data-pool
  namespace: clusters
spec:
  type: custom
  minSize: 1
  maxSize: 1
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 4h
    maxPerNamespace: 1
  provisioning:
    pipeline: single-pod-kubernetes
  template:
    setup:
      pipeline: install-test-data
      params:
        image: ghcr.io/fluxcd/flux-cli:v2.7.2
    workspaces:
      - name: source
        volumeClaimTemplate:
          spec:
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 1Gi}}
    params:
      image: registry.example.com/guest-kubernetes:latest
