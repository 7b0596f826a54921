# The setup Pipeline of pool.yaml. OpenShift does not need it, because it has OLM.
apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: install-olm
  namespace: pod-clusters
spec:
  description: Install the Operator Lifecycle Manager without a catalog, and wait until it works.
  params:
    - name: release
      description: URL of the folder with crds.yaml and olm.yaml.
    - name: image
      description: Image with kubectl and sh. Outside OpenShift it needs a numeric non-root user.
  workspaces:
    - name: kubeconfig
  tasks:
    - name: install
      params:
        - {name: release, value: $(params.release)}
        - {name: image, value: $(params.image)}
      workspaces:
        - {name: kubeconfig, workspace: kubeconfig}
      taskSpec:
        params:
          - name: release
          - name: image
        workspaces:
          - name: kubeconfig
        volumes:
          - {name: tmp, emptyDir: {}}
        steps:
          - name: install
            image: $(params.image)
            env:
              - {name: KUBECONFIG, value: $(workspaces.kubeconfig.path)/kubeconfig}
              - {name: HOME, value: /tmp}
              - {name: RELEASE, value: $(params.release)}
            command: [sh, -ec]
            args:
              - |
                kubectl apply --server-side -f "$RELEASE/crds.yaml"
                kubectl wait --for=condition=Established -f "$RELEASE/crds.yaml"
                kubectl apply --server-side -f "$RELEASE/olm.yaml"
                # While a catalog in the namespace olm is unreachable, no Subscription resolves.
                kubectl delete catalogsource operatorhubio-catalog -n olm
                kubectl wait csv/packageserver -n olm --for=jsonpath='{.status.phase}'=Succeeded --timeout=10m
                kubectl wait deployments --all -n olm --for=condition=Available --timeout=5m
            volumeMounts:
              - {name: tmp, mountPath: /tmp}
            computeResources:
              requests: {memory: 64Mi}
              limits: {memory: 256Mi}
            securityContext:
              runAsNonRoot: true
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
              seccompProfile: {type: RuntimeDefault}
