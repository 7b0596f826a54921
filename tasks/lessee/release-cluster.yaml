apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: release-cluster
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Release a cluster
    tekton.dev/pipelines.minVersion: "1.3.1"
    tekton.dev/categories: Testing
    tekton.dev/tags: openshift, cluster, lease
spec:
  description: >-
    Gives the cluster of this PipelineRun's lease back. Made for finally: it
    needs no result of acquire-cluster, and nothing to release is success. A run
    that ends without it loses its lease all the same. A bound lease with
    hold-on-failure is left to the outcome of the run.
  params:
    - name: slot
      description: The slot that was given to acquire-cluster.
      default: ""
    - name: all
      description: With "true", releases every lease of the PipelineRun, such as those of a matrix.
      default: "false"
  steps:
    - name: release
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - release
        - --slot=$(params.slot)
        - --all=$(params.all)
        - --namespace=$(POD_NAMESPACE)
        - --pipeline-run=$(PIPELINE_RUN)
        - --pipeline-run-uid=$(PIPELINE_RUN_UID)
        - --task-run-uid=$(TASK_RUN_UID)
      env:
        - name: POD_NAMESPACE
          valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
        - name: PIPELINE_RUN
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineRun']"}}
        - name: PIPELINE_RUN_UID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineRunUID']"}}
        - name: TASK_RUN_UID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/taskRunUID']"}}
      computeResources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {cpu: 500m, memory: 128Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
