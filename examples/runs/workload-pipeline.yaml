# Each kubectl create starts a new run. Apply examples/workload-pipeline.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: test-a-workload-
  namespace: ci
spec:
  pipelineRef:
    name: test-a-workload
  # Set all three, so that finally also runs after a timeout.
  timeouts:
    pipeline: 1h30m0s
    tasks: 1h20m0s
    finally: 10m0s
  taskRunTemplate:
    serviceAccountName: pipeline
  params:
    - name: pool
      value: host-pool
    - name: pool-namespace
      value: clusters
    - name: image
      value: ghcr.io/fluxcd/flux-cli:v2.7.2
