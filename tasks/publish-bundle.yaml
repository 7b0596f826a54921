apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: publish-bundle
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Publish bundle
spec:
  description: >-
    Seals the golden volume and reports what was prepared. A sealed volume is
    cloned and never written again. This Task does not mount the volume.
  params:
    - name: version
      description: Version of the bundle, such as 4.22.14.
    - name: arch
      description: Architecture of the bundle, amd64 or arm64.
    - name: golden-volume
      description: Name of the golden volume.
    - name: golden-volume-uid
      description: UID of the golden volume.
    - name: sha256
      description: Checksum of the bundle that fetch-bundle found.
    - name: run-uid
      description: UID of the PipelineRun, $(context.pipelineRun.uid), which locks the golden volume.
    - name: timeout
      description: How long the step may take; shorter than the timeout of the pipeline task.
    - name: preset
      description: Distribution in the bundle, openshift or okd.
      default: "openshift"
  results:
    - name: ssh-key-secret
      description: Name of the Secret with the bundle SSH key.
    - name: ocp-version
      description: OpenShift version in the bundle.
    - name: build-time
      description: When the bundle was built, RFC 3339; empty if unknown.
    - name: failure
      description: Why the step failed, if it did.
  steps:
    - name: publish-bundle
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - publish-bundle
        - --version=$(params.version)
        - --arch=$(params.arch)
        - --preset=$(params.preset)
        - --namespace=$(context.taskRun.namespace)
        - --golden-volume=$(params.golden-volume)
        - --golden-volume-uid=$(params.golden-volume-uid)
        - --sha256=$(params.sha256)
        - --run-uid=$(params.run-uid)
        - --timeout=$(params.timeout)
        - --ssh-key-secret-path=$(results.ssh-key-secret.path)
        - --ocp-version-path=$(results.ocp-version.path)
        - --build-time-path=$(results.build-time.path)
        - --failure-path=$(results.failure.path)
      env:
        - name: HOME
          value: /tekton/home
      computeResources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {cpu: 500m, memory: 128Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
