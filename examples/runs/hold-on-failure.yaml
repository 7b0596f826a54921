# Each kubectl create starts a new run. Apply examples/hold-on-failure.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: hold-on-failure-
  namespace: ci
spec:
  pipelineRef:
    name: hold-on-failure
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
