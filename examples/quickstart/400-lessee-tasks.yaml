# Generated from tasks/lessee by hack/update-lessee-tasks.sh. DO NOT EDIT.
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: acquire-cluster
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Acquire a cluster
    tekton.dev/pipelines.minVersion: "1.3.1"
    tekton.dev/categories: Testing
    tekton.dev/tags: openshift, cluster, lease
spec:
  description: >-
    Creates a lease on a cluster of a pool and waits until it is bound. The
    lease is owned by the PipelineRun and ends with it, unless it is held on
    failure; run release-cluster in finally to release it earlier. Set the
    pipeline task's retries, so that an evicted pod keeps its lease and its place
    in the queue, and its timeout higher than acquire-timeout.
  params:
    - name: pool
      description: Name of the ClusterPool. Set either this or selector.
      default: ""
    - name: selector
      description: Label selector, such as tier=small. Any matching ClusterPool in pool-namespace that allows the run's namespace may serve the lease.
      default: ""
    - name: pool-namespace
      description: Namespace of the ClusterPool; empty means that of the lease.
      default: ""
    - name: ttl
      description: Maximum duration of the lease, such as 2h or 2d; empty for the pool's default. Required outside a PipelineRun, and with management-secret.
      default: ""
    - name: acquire-timeout
      description: How long to wait for a cluster, in all retries together.
      default: 50m
    - name: priority
      description: Leases with a higher priority are bound first. Capped at the pool's maximum.
      default: "0"
    - name: requested-by
      description: Who requests the cluster. Informational only.
      default: ""
    - name: slot
      description: Distinguishes the leases of one run; pass the same value to release-cluster. At most 20 lower case letters, digits and dashes.
      default: ""
    - name: group-size
      description: >-
        How many clusters the run needs at once from pool-namespace. Pass it to all of their acquire tasks, and run those
        in parallel. Such runs never wait for each other in a circle. It cannot be combined with selector.
      default: ""
    - name: labels
      description: Labels of the lease and its Secret, as key=value, separated by commas or lines.
      default: ""
    - name: annotations
      description: Annotations of the lease and its Secret, one key=value on each line.
      default: ""
    - name: hold-on-failure
      description: How long to keep the cluster if the PipelineRun fails or times out, such as 2h, within the pool's limits; empty for no hold.
      default: ""
    - name: kubeconfig-file
      description: Name of the file in the workspace kubeconfig. Acquires that share the workspace need different names.
      default: kubeconfig
    - name: management-secret
      description: >-
        Secret with a kubeconfig for the management cluster, if the run is in another
        cluster. The lease then needs a ttl, and release-cluster needs the same param.
      default: ""
  workspaces:
    - name: kubeconfig
      description: >-
        Receives the file that kubeconfig-file names, unless another lease still
        uses it. The run's ServiceAccount then also needs
        ClusterRole guestcluster-lessee-kubeconfig. Bind a volumeClaimTemplate,
        because an emptyDir is not shared between tasks. To avoid a workspace,
        mount the Secret named in the result kubeconfig-secret.
      optional: true
  results:
    - name: lease
      description: Name of the ClusterLease.
    - name: kubeconfig-secret
      description: Secret in the run's namespace with key kubeconfig. Its credentials end with the lease.
    - name: api-endpoint
      description: External URL of the cluster's API.
    - name: ocp-version
      description: Version of the cluster.
    - name: topology
      description: Topology of the cluster, such as crc.
    - name: expires-at
      description: When the lease ends at the latest, unless it is held (RFC 3339); empty without a ttl.
    - name: console-url
      description: URL of the OpenShift web console; empty if it is not exposed.
    - name: pool
      description: Name of the ClusterPool that serves the lease.
    - name: failure
      description: Why no cluster was acquired, if the step failed.
  steps:
    - name: acquire
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - acquire
        - --pool=$(params.pool)
        - --selector=$(params.selector)
        - --pool-namespace=$(params.pool-namespace)
        - --ttl=$(params.ttl)
        - --acquire-timeout=$(params.acquire-timeout)
        - --priority=$(params.priority)
        - --requested-by=$(params.requested-by)
        - --slot=$(params.slot)
        - --group-size=$(params.group-size)
        - --labels=$(params.labels)
        - --annotations=$(params.annotations)
        - --hold-on-failure=$(params.hold-on-failure)
        - --management-secret=$(params.management-secret)
        - --namespace=$(POD_NAMESPACE)
        - --pipeline-run=$(PIPELINE_RUN)
        - --pipeline-run-uid=$(PIPELINE_RUN_UID)
        - --pipeline-task=$(PIPELINE_TASK)
        - --task-run=$(TASK_RUN)
        - --task-run-uid=$(TASK_RUN_UID)
        - --pod=$(POD_NAME)
        - --write-kubeconfig=$(workspaces.kubeconfig.bound)
        - --kubeconfig-dir=$(workspaces.kubeconfig.path)
        - --kubeconfig-file=$(params.kubeconfig-file)
        - --lease-path=$(results.lease.path)
        - --kubeconfig-secret-path=$(results.kubeconfig-secret.path)
        - --api-endpoint-path=$(results.api-endpoint.path)
        - --ocp-version-path=$(results.ocp-version.path)
        - --topology-path=$(results.topology.path)
        - --expires-at-path=$(results.expires-at.path)
        - --console-url-path=$(results.console-url.path)
        - --pool-path=$(results.pool.path)
        - --failure-path=$(results.failure.path)
      # A Task has no Tekton variable for the run's UID: it comes from the pod's
      # labels, and the kubelet puts it into the args.
      env:
        - name: HOME
          value: /tekton/home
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
---
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: release-cluster
  namespace: guestcluster-quickstart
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
