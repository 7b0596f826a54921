# A matrix over slots that writes its kubeconfigs to one volume.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: pipeline-kubeconfig}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: guestcluster-lessee-kubeconfig}
subjects: [{kind: ServiceAccount, name: pipeline}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kubeconfigs}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
---
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: matrix-}
spec:
  taskRunTemplate: {serviceAccountName: pipeline}
  workspaces: [{name: shared, persistentVolumeClaim: {claimName: kubeconfigs}}]
  pipelineSpec:
    workspaces: [{name: shared}]
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        workspaces: [{name: kubeconfig, workspace: shared}]
        params:
          - {name: pool, value: crc-pool}
          - {name: pool-namespace, value: clusters}
        matrix:
          include:
            - {name: a, params: [{name: slot, value: a}, {name: kubeconfig-file, value: a.kubeconfig}]}
            - {name: b, params: [{name: slot, value: b}, {name: kubeconfig-file, value: b.kubeconfig}]}
      - name: test
        runAfter: [acquire]
        workspaces: [{name: shared}]
        matrix:
          params: [{name: slot, value: [a, b]}]
        taskSpec:
          params: [{name: slot}]
          workspaces: [{name: shared}]
          steps:
            - name: test
              image: ghcr.io/fluxcd/flux-cli:v2.7.2
              # With the securityContext of acquire-cluster, the SCC assigns the user that owns the files.
              securityContext:
                runAsNonRoot: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
              command: [kubectl]
              args: ["--kubeconfig=$(workspaces.shared.path)/$(params.slot).kubeconfig", create, namespace, demo]
    finally:
      - name: release
        taskRef: {name: release-cluster}
        params: [{name: all, value: "true"}]
