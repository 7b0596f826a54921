apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: fetch-bundle
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Fetch bundle
spec:
  description: >-
    Downloads a CRC bundle, verifies its checksum and content, and writes its
    disk to the golden volume as the raw image /disk.img and its SSH key to a
    Secret. The download is streamed, so nothing else is stored.
  params:
    - name: version
      description: Version of the bundle, such as 4.22.14.
    - name: arch
      description: Architecture of the bundle, amd64 or arm64.
    - name: bundle-url
      description: URL of the bundle, https or oci; empty for the public mirror's. Its host is trusted.
    - name: sha256-url
      description: URL of the list of checksums; empty for sha256sum.txt beside the bundle. A signed list, with .sig appended to the name, takes precedence.
    - name: sha256
      description: Checksum of the bundle; overrides the list of checksums.
    - name: golden-volume
      description: Name of the golden volume.
    - name: golden-volume-uid
      description: UID of the golden volume.
    - name: bundle-uid
      description: UID of the CRCBundle that owns the created objects; empty for none.
    - name: run-uid
      description: UID of the PipelineRun, $(context.pipelineRun.uid), which locks the golden volume.
    - name: max-bundle-size
      description: Download size limit, such as 20Gi.
    - name: timeout
      description: How long the step may take; shorter than the timeout of the pipeline task.
    - name: preset
      description: Distribution in the bundle, openshift or okd.
      default: "openshift"
  results:
    - name: sha256
      description: Checksum of the bundle.
    - name: failure
      description: Why the step failed, if it did.
  volumes:
    - name: golden-volume
      persistentVolumeClaim:
        claimName: $(params.golden-volume)
    - name: trusted-ca
      configMap:
        name: trusted-ca
        optional: true
    - name: trusted-keys
      configMap:
        name: trusted-keys
        optional: true
    # The logins for a registry or file server that needs one.
    - name: pull-secret
      secret:
        secretName: pull-secret
        optional: true
        items: [{key: .dockerconfigjson, path: config.json}]
  steps:
    - name: fetch-bundle
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - fetch-bundle
        - --version=$(params.version)
        - --arch=$(params.arch)
        - --preset=$(params.preset)
        - --bundle-url=$(params.bundle-url)
        - --sha256-url=$(params.sha256-url)
        - --sha256=$(params.sha256)
        - --namespace=$(context.taskRun.namespace)
        - --golden-volume=$(params.golden-volume)
        - --golden-volume-uid=$(params.golden-volume-uid)
        - --volume-dir=/var/run/guestcluster/golden-volume
        - --bundle-uid=$(params.bundle-uid)
        - --run-uid=$(params.run-uid)
        - --max-bundle-size=$(params.max-bundle-size)
        - --trusted-keys=/var/run/guestcluster/trusted-keys
        - --ca-bundle=/var/run/guestcluster/trusted-ca/ca-bundle.crt
        - --timeout=$(params.timeout)
        - --sha256-path=$(results.sha256.path)
        - --template=$(TEMPLATE)
        - --failure-path=$(results.failure.path)
      env:
        - name: HOME
          value: /tekton/home
        - name: PIPELINE_RUN
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['tekton.dev/pipelineRun']"}}
        - name: TEMPLATE
          valueFrom: {fieldRef: {fieldPath: "metadata.annotations['guestcluster.opdev.io/template']"}}
        # The window of zstd takes 128 MiB; the rest is small and short-lived.
        - name: GOMEMLIMIT
          value: 220MiB
        - name: DOCKER_CONFIG
          value: /var/run/guestcluster/pull-secret
      volumeMounts:
        - name: golden-volume
          mountPath: /var/run/guestcluster/golden-volume
        - name: trusted-ca
          mountPath: /var/run/guestcluster/trusted-ca
          readOnly: true
        - name: pull-secret
          mountPath: /var/run/guestcluster/pull-secret
          readOnly: true
        - name: trusted-keys
          mountPath: /var/run/guestcluster/trusted-keys
          readOnly: true
      computeResources:
        requests: {cpu: 100m, memory: 192Mi}
        limits: {cpu: "2", memory: 320Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
