apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: create-golden-volume
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    tekton.dev/displayName: Create golden volume
spec:
  description: >-
    Inspects the start of a CRC bundle and rejects an unsupported one. Then
    creates or adopts the golden volume, sized for the bundle's disk, and locks
    it for this run.
  params:
    - name: version
      description: Version of the bundle, such as 4.22.14.
    - name: arch
      description: Architecture of the bundle, amd64 or arm64.
    - name: bundle-url
      description: URL of the bundle, https or oci; empty for the public mirror's. Its host is trusted.
    - name: sha256
      description: Checksum of the bundle, if it is known.
    - name: storage-class
      description: StorageClass of the golden volume; empty for the default for virtualization, else the cluster's default.
    - name: golden-volume-size
      description: Size of the golden volume, such as 35Gi; empty to fit the bundle's disk.
    - name: bundle-uid
      description: UID of the CRCBundle that owns the created objects; empty for none.
    - name: run-name
      description: Name of the PipelineRun, $(context.pipelineRun.name).
    - name: run-uid
      description: UID of the PipelineRun, $(context.pipelineRun.uid), which locks the golden volume.
    - name: max-bundle-size
      description: Download size limit, such as 20Gi.
    - name: timeout
      description: How long the step may take; shorter than the timeout of the pipeline task.
    - name: allow-expired-bundle
      description: Set to true to prepare a bundle that is not expected to renew its certificates.
      default: "false"
    - name: preset
      description: Distribution in the bundle, openshift or okd.
      default: "openshift"
  results:
    - name: golden-volume
      description: Name of the golden volume.
    - name: golden-volume-uid
      description: UID of the golden volume.
    - name: failure
      description: Why the step failed, if it did.
  volumes:
    - name: trusted-ca
      configMap:
        name: trusted-ca
        optional: true
    # The logins for a registry or file server that needs one.
    - name: pull-secret
      secret:
        secretName: pull-secret
        optional: true
        items: [{key: .dockerconfigjson, path: config.json}]
  steps:
    - name: create-golden-volume
      image: ko://opdev.io/guestcluster/cmd/steps
      command: ["/ko-app/steps"]
      args:
        - create-golden-volume
        - --version=$(params.version)
        - --arch=$(params.arch)
        - --preset=$(params.preset)
        - --bundle-url=$(params.bundle-url)
        - --sha256=$(params.sha256)
        - --namespace=$(context.taskRun.namespace)
        - --storage-class=$(params.storage-class)
        - --golden-volume-size=$(params.golden-volume-size)
        - --allow-expired-bundle=$(params.allow-expired-bundle)
        - --bundle-uid=$(params.bundle-uid)
        - --run-name=$(params.run-name)
        - --run-uid=$(params.run-uid)
        - --max-bundle-size=$(params.max-bundle-size)
        - --ca-bundle=/var/run/guestcluster/trusted-ca/ca-bundle.crt
        - --timeout=$(params.timeout)
        - --golden-volume-path=$(results.golden-volume.path)
        - --golden-volume-uid-path=$(results.golden-volume-uid.path)
        - --template=$(TEMPLATE)
        - --failure-path=$(results.failure.path)
      env:
        - name: HOME
          value: /tekton/home
        - name: TEMPLATE
          valueFrom: {fieldRef: {fieldPath: "metadata.annotations['guestcluster.opdev.io/template']"}}
        # The window of zstd takes 128 MiB; the rest is small and short-lived.
        - name: GOMEMLIMIT
          value: 220MiB
        - name: DOCKER_CONFIG
          value: /var/run/guestcluster/pull-secret
      volumeMounts:
        - name: trusted-ca
          mountPath: /var/run/guestcluster/trusted-ca
          readOnly: true
        - name: pull-secret
          mountPath: /var/run/guestcluster/pull-secret
          readOnly: true
      computeResources:
        requests: {cpu: 100m, memory: 192Mi}
        limits: {cpu: "1", memory: 320Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
