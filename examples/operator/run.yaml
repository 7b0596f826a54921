# Each kubectl create starts a new run. Apply pipeline.yaml first.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: test-an-operator-
  namespace: ci
spec:
  pipelineRef: {name: test-an-operator}
  # Set all three, so that finally also runs after a timeout.
  timeouts: {pipeline: 1h30m0s, tasks: 1h20m0s, finally: 10m0s}
  taskRunTemplate: {serviceAccountName: pipeline}
  params:
    - {name: pool, value: operator-pool}
    - {name: pool-namespace, value: pod-clusters}
    - {name: bundle, value: registry.example.com/team/greeter-bundle:v0.1.0}
