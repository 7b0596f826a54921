# Starts pipeline.yaml on any Tekton. Konflux creates its runs itself, from scenario.yaml.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata:
  generateName: test-from-another-cluster-
spec:
  pipelineRef: {name: test-from-another-cluster}
  timeouts: {pipeline: 1h30m0s, tasks: 1h20m0s, finally: 10m0s}
  taskRunTemplate: {serviceAccountName: konflux-integration-runner}
  params:
    - {name: tasks, value: registry.example.com/guestcluster/tasks:v0.1.0}
    - {name: pool, value: pod-pool}
    - {name: pool-namespace, value: pod-clusters}
