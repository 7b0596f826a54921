# Each kubectl create starts a new run. Apply examples/two-clusters.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: test-on-two-clusters-
  namespace: ci
spec:
  pipelineRef:
    name: test-on-two-clusters
  # Set all three, so that finally also runs after a timeout. Otherwise the
  # cluster is released only when the controller sees that the run has ended.
  timeouts:
    pipeline: 1h30m0s
    tasks: 1h20m0s
    finally: 10m0s
  taskRunTemplate:
    serviceAccountName: pipeline
  params:
    - name: pool
      value: crc-pool
    - name: spoke-pool
      value: hcp-pool
    - name: pool-namespace
      value: clusters
    - name: image
      value: ghcr.io/fluxcd/flux-cli:v2.7.2
