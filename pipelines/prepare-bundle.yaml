apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: prepare-bundle
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: >-
    Downloads and verifies a CRC bundle and writes its disk to a golden volume,
    which instances clone. Only version is required. If the bundle is already
    prepared, the run changes nothing and returns the same results.
  params:
    - name: version
      description: Version of the bundle, such as 4.22.14.
    - name: arch
      description: Architecture of the bundle, amd64 or arm64.
      default: "amd64"
    - name: bundle-url
      description: URL of the bundle, https or oci; empty for the public mirror's, or quay.io's for preset okd.
      default: ""
    - name: sha256-url
      description: URL of the list of checksums; empty for sha256sum.txt beside the bundle. A signed list, with .sig appended to the name, takes precedence.
      default: ""
    - name: sha256
      description: Checksum of the bundle; overrides the list of checksums.
      default: ""
    - name: storage-class
      description: StorageClass of the golden volume; empty for the default for virtualization, else the cluster's default.
      default: ""
    - name: golden-volume-size
      description: Size of the golden volume, such as 35Gi; empty to fit the bundle's disk.
      default: ""
    - name: bundle-uid
      description: UID of the CRCBundle that owns the created objects; set by the controller.
      default: ""
    - name: allow-expired-bundle
      description: Set to true to prepare a bundle that is not expected to renew its certificates.
      default: "false"
    - name: preset
      description: Distribution in the bundle, openshift or okd.
      default: "openshift"
  results:
    - name: golden-volume
      description: Name of the golden volume, a PersistentVolumeClaim.
      value: $(tasks.create-golden-volume.results.golden-volume)
    - name: golden-volume-uid
      description: UID of the golden volume.
      value: $(tasks.create-golden-volume.results.golden-volume-uid)
    - name: ssh-key-secret
      description: Name of the Secret with the bundle SSH key.
      value: $(tasks.publish-bundle.results.ssh-key-secret)
    - name: ocp-version
      description: OpenShift version in the bundle.
      value: $(tasks.publish-bundle.results.ocp-version)
    - name: sha256
      description: Checksum of the bundle.
      value: $(tasks.fetch-bundle.results.sha256)
    - name: build-time
      description: When the bundle was built, RFC 3339; empty if unknown.
      value: $(tasks.publish-bundle.results.build-time)
  tasks:
    - name: create-golden-volume
      taskRef:
        name: create-golden-volume
      timeout: 15m0s
      params:
        - name: version
          value: $(params.version)
        - name: arch
          value: $(params.arch)
        - name: preset
          value: $(params.preset)
        - name: bundle-url
          value: $(params.bundle-url)
        - name: sha256
          value: $(params.sha256)
        - name: storage-class
          value: $(params.storage-class)
        - name: golden-volume-size
          value: $(params.golden-volume-size)
        - name: bundle-uid
          value: $(params.bundle-uid)
        - name: allow-expired-bundle
          value: $(params.allow-expired-bundle)
        - name: run-name
          value: $(context.pipelineRun.name)
        - name: run-uid
          value: $(context.pipelineRun.uid)
        - name: max-bundle-size
          value: 20Gi
        - name: timeout
          value: 10m
    - name: fetch-bundle
      taskRef:
        name: fetch-bundle
      timeout: 3h0m0s
      params:
        - name: version
          value: $(params.version)
        - name: arch
          value: $(params.arch)
        - name: preset
          value: $(params.preset)
        - name: bundle-url
          value: $(params.bundle-url)
        - name: sha256-url
          value: $(params.sha256-url)
        - name: sha256
          value: $(params.sha256)
        - name: golden-volume
          value: $(tasks.create-golden-volume.results.golden-volume)
        - name: golden-volume-uid
          value: $(tasks.create-golden-volume.results.golden-volume-uid)
        - name: bundle-uid
          value: $(params.bundle-uid)
        - name: run-uid
          value: $(context.pipelineRun.uid)
        - name: max-bundle-size
          value: 20Gi
        - name: timeout
          value: 2h50m
    - name: publish-bundle
      taskRef:
        name: publish-bundle
      timeout: 5m0s
      params:
        - name: version
          value: $(params.version)
        - name: arch
          value: $(params.arch)
        - name: preset
          value: $(params.preset)
        - name: golden-volume
          value: $(tasks.create-golden-volume.results.golden-volume)
        - name: golden-volume-uid
          value: $(tasks.create-golden-volume.results.golden-volume-uid)
        - name: sha256
          value: $(tasks.fetch-bundle.results.sha256)
        - name: run-uid
          value: $(context.pipelineRun.uid)
        - name: timeout
          value: 4m
