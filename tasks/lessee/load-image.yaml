apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: load-image
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Load images into a cluster
    tekton.dev/pipelines.minVersion: "1.3.1"
    tekton.dev/categories: Testing
    tekton.dev/tags: kubernetes, cluster, image
spec:
  description: >-
    Puts images on every node of a leased cluster of type pod or host, from
    archives or from registries. Layers that a node has are not sent. It needs no
    RBAC permissions.
  params:
    - name: kubeconfig-secret
      description: The result of acquire-cluster that has this name.
    - name: images
      description: >-
        Registry references, with or without docker://, and paths of docker save or OCI
        archives in the workspace source, separated by white space. NAME=SOURCE sets
        the name that pods use.
    - name: plain-http
      description: With "true", registries without TLS are allowed.
      default: "false"
  workspaces:
    - name: source
      description: Holds the archives.
      optional: true
      readOnly: true
    - name: dockerconfig
      description: >-
        Holds the registries' logins as config.json or .dockerconfigjson. Without it,
        those of the run's ServiceAccount are used.
      optional: true
      readOnly: true
    - name: registry-ca
      description: Holds PEM certificates of the registries' CAs.
      optional: true
      readOnly: true
  volumes:
    - name: cluster
      secret:
        secretName: $(params.kubeconfig-secret)
        optional: true
        items:
          - {key: kubeconfig, path: kubeconfig}
    - name: tmp
      emptyDir: {}
  steps:
    - name: load
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - load-image
        - --kubeconfig-file=/var/run/guestcluster/cluster/kubeconfig
        - --images=$(params.images)
        - --plain-http=$(params.plain-http)
        - --source-dir=$(workspaces.source.path)
        - --dockerconfig-dir=$(workspaces.dockerconfig.path)
        - --registry-ca-dir=$(workspaces.registry-ca.path)
        - --namespace=$(POD_NAMESPACE)
        - --task-run=$(TASK_RUN)
      env:
        - name: POD_NAMESPACE
          valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
        - name: TASK_RUN
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/taskRun']"}}
        # Tekton copies the ServiceAccount's logins there.
        - name: HOME
          value: /tmp
        - name: GOMEMLIMIT
          value: 200MiB
      volumeMounts:
        - name: cluster
          mountPath: /var/run/guestcluster/cluster
          readOnly: true
        - name: tmp
          mountPath: /tmp
      # The limit leaves room for an archive of zstd --long.
      computeResources:
        requests: {memory: 64Mi}
        limits: {memory: 384Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
