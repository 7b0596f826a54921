# Each kubectl create starts a new run. Apply examples/version-matrix.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: version-matrix-
  namespace: ci
spec:
  pipelineRef:
    name: version-matrix
  timeouts:
    pipeline: 1h30m0s
    tasks: 1h20m0s
    finally: 10m0s
  taskRunTemplate:
    serviceAccountName: pipeline
  params:
    - name: old-pool
      value: crc-4-21
    - name: new-pool
      value: crc-4-22
    - name: pool-namespace
      value: clusters
    - name: image
      value: ghcr.io/fluxcd/flux-cli:v2.7.2
