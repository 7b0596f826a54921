# Each kubectl create starts a new run. Apply examples/diagnostics.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: diagnostics-
  namespace: ci
spec:
  pipelineRef:
    name: diagnostics
  timeouts:
    pipeline: 1h30m0s
    tasks: 1h20m0s
    finally: 10m0s
  taskRunTemplate:
    serviceAccountName: pipeline
  params:
    - name: pool
      value: crc-pool
    - name: pool-namespace
      value: clusters
    - name: image
      value: ghcr.io/fluxcd/flux-cli:v2.7.2
  workspaces:
    - name: diagnostics
      persistentVolumeClaim:
        claimName: diagnostics
