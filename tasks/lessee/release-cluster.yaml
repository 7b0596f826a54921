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
    Releases this PipelineRun's lease. Use it in finally: it needs no result of
    acquire-cluster and succeeds if there is nothing to release. Without this
    Task, the lease is released when the run ends. The other finally tasks keep
    the cluster until they have finished. A bound lease with hold-on-failure is
    held if the run fails, or if test-result reports a failure.
  params:
    - name: slot
      description: The slot that was passed to acquire-cluster.
      default: ""
    - name: all
      description: With "true", releases every lease of the PipelineRun, such as those of a matrix.
      default: "false"
    - name: test-result
      description: >-
        Failed, FAILURE or ERROR asks for the lease's hold-on-failure, even if the run succeeds
        or is in another cluster. Pass Tekton's variable tasks.status. From another cluster, pass the word
        TEST_OUTPUT: the Task then reads the status of the run's tasks and their results of that name.
      default: ""
    - name: management-secret
      description: The Secret that was passed to acquire-cluster.
      default: ""
    - name: diagnostics-run-status
      description: Pass Tekton's variable tasks.status to skip the diagnostics after a success.
      default: ""
    - name: diagnostics-timeout
      description: Time limit of the diagnostics. Keep it below this task's timeout.
      default: 2m
    - name: diagnostics-max-size
      description: Size limit of the diagnostics.
      default: 64Mi
  workspaces:
    - name: diagnostics
      description: >-
        Receives the cluster's nodes, events, pods, logs, conditions and cluster operators before
        the release, in a directory named after the lease. The run's ServiceAccount
        then also needs ClusterRole guestcluster-lessee-kubeconfig.
      optional: true
  steps:
    - name: release
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - release
        - --slot=$(params.slot)
        - --all=$(params.all)
        - --test-result=$(params.test-result)
        - --management-secret=$(params.management-secret)
        - --diagnostics-dir=$(workspaces.diagnostics.path)
        - --diagnostics-run-status=$(params.diagnostics-run-status)
        - --diagnostics-timeout=$(params.diagnostics-timeout)
        - --diagnostics-max-size=$(params.diagnostics-max-size)
        - --namespace=$(POD_NAMESPACE)
        - --pipeline-run=$(PIPELINE_RUN)
        - --pipeline-run-uid=$(PIPELINE_RUN_UID)
        - --pipeline-task=$(PIPELINE_TASK)
        - --member-of=$(MEMBER_OF)
        - --task-run=$(TASK_RUN)
        - --task-run-uid=$(TASK_RUN_UID)
        - --pod=$(POD_NAME)
      env:
        - name: HOME
          value: /tekton/home
        - name: GOMEMLIMIT
          value: 80MiB
        - name: POD_NAMESPACE
          valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: PIPELINE_RUN
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineRun']"}}
        - name: PIPELINE_RUN_UID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineRunUID']"}}
        - name: PIPELINE_TASK
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineTask']"}}
        - name: MEMBER_OF
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/memberOf']"}}
        - name: TASK_RUN
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/taskRun']"}}
        - name: TASK_RUN_UID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/taskRunUID']"}}
      computeResources:
        requests: {memory: 32Mi}
        limits: {memory: 128Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
