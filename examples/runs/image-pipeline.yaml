# Each kubectl create starts a new run. Apply examples/image-pipeline.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: test-an-image-
  namespace: ci
spec:
  pipelineRef:
    name: test-an-image
  # Set all three, so that finally also runs after a timeout.
  timeouts:
    pipeline: 1h30m0s
    tasks: 1h20m0s
    finally: 10m0s
  taskRunTemplate:
    serviceAccountName: pipeline
  params:
    - name: pool
      value: pod-pool
    - name: pool-namespace
      value: pod-clusters
    - name: app
      value: docker.io/library/busybox:1.37
    - name: image
      value: ghcr.io/fluxcd/flux-cli:v2.7.2
