# Two branches that write the same kubeconfig file. The second starts after the first has got its cluster.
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
metadata: {generateName: branches-}
spec:
  taskRunTemplate: {serviceAccountName: pipeline}
  workspaces: [{name: shared, persistentVolumeClaim: {claimName: kubeconfigs}}]
  pipelineSpec:
    workspaces: [{name: shared}]
    tasks:
      - name: acquire-old
        taskRef: {name: acquire-cluster}
        workspaces: [{name: kubeconfig, workspace: shared}]
        params:
          - {name: pool, value: crc-pool}
          - {name: pool-namespace, value: clusters}
          - {name: slot, value: old}
      - name: build
        workspaces: [{name: shared}]
        taskSpec:
          workspaces: [{name: shared}]
          steps:
            - name: wait
              image: ghcr.io/fluxcd/flux-cli:v2.7.2
              securityContext:
                runAsNonRoot: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
              script: until [ -e $(workspaces.shared.path)/kubeconfig ]; do sleep 1; done
      - name: acquire-new
        runAfter: [build]
        taskRef: {name: acquire-cluster}
        workspaces: [{name: kubeconfig, workspace: shared}]
        params:
          - {name: pool, value: crc-pool}
          - {name: pool-namespace, value: clusters}
          - {name: slot, value: new}
    finally:
      - name: release
        taskRef: {name: release-cluster}
        params: [{name: all, value: "true"}]
