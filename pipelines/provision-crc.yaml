apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: provision-crc
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    # The controller binds this ClusterRole to the instance's ServiceAccount,
    # in the instance's namespace, before it starts the run.
    guestcluster.opdev.io/step-cluster-role: guestcluster-provision-crc
spec:
  description: >-
    Creates an OpenShift Local (CRC) cluster in a VM, with its own disk, keys
    and certificates. Each task can be retried after an interruption at any
    point.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: instance-uid
      description: UID of the ClusterInstance.
    - name: service
      description: Name of the instance's Service, VirtualMachine and DataVolume.
    - name: api-host
      description: External host of the guest API.
    - name: kubeconfig-secret
      description: Secret that receives the kubeconfig.
    - name: identity-secret
      description: Secret with the guest's keys, certificates and pull secret.
    - name: source-namespace
      description: Namespace of the golden volume; empty with source-url.
    - name: source-volume
      description: Golden volume to clone; empty with source-url.
    - name: source-url
      description: Disk image to import instead of a clone.
    - name: root-volume-size
      description: Size of the root disk.
    - name: storage-class
      description: StorageClass of the root disk; empty is the cluster's default.
    - name: memory
      description: Memory of the VM.
    - name: cores
      description: CPU cores of the VM.
    - name: node-selector
      description: Node selector of the VM, as key=value,key=value; may be empty.
    - name: arch
      description: Architecture of the VM, amd64 or arm64.
    - name: cpu-request
      description: CPU that the VM reserves on its node; empty for KubeVirt's default.
      default: ""
    - name: source-ca
      description: ConfigMap with the certificates that the import of source-url trusts; may be empty.
      default: ""
    - name: source-login
      description: Secret with the login for source-url; may be empty.
      default: ""
    - name: scheduling-timeout
      description: How long the VM may wait for a node; set by the pool's provisioning.schedulingTimeout.
      default: 5m # another VM may still be terminating
    - name: step-deadline
      description: Time or duration after which steps fail and report what they were waiting for; set by the controller.
      default: 54m
  results:
    - name: api-endpoint
      description: External URL of the guest API.
      value: $(tasks.publish-kubeconfig.results.api-endpoint)
    - name: ocp-version
      description: Version the guest reports.
      value: $(tasks.publish-kubeconfig.results.ocp-version)
  tasks:
    # The controller sets each task's timeout from provisioning.timeout.
    - name: create-datavolume
      taskRef:
        name: create-datavolume
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: name
          value: $(params.service)
        - name: source-namespace
          value: $(params.source-namespace)
        - name: source-volume
          value: $(params.source-volume)
        - name: source-url
          value: $(params.source-url)
        - name: source-ca
          value: $(params.source-ca)
        - name: source-login
          value: $(params.source-login)
        - name: size
          value: $(params.root-volume-size)
        - name: storage-class
          value: $(params.storage-class)
        - name: timeout
          value: $(params.step-deadline)
    - name: boot-vm
      runAfter: [create-datavolume]
      taskRef:
        name: boot-vm
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: name
          value: $(params.service)
        - name: memory
          value: $(params.memory)
        - name: cores
          value: $(params.cores)
        - name: cpu-request
          value: $(params.cpu-request)
        - name: node-selector
          value: $(params.node-selector)
        - name: arch
          value: $(params.arch)
        - name: schedule-grace
          value: $(params.scheduling-timeout)
        - name: timeout
          value: $(params.step-deadline)
    - name: fix-up-guest
      runAfter: [boot-vm]
      taskRef:
        name: fix-up-guest
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: name
          value: $(params.service)
        - name: api-host
          value: $(params.api-host)
        - name: kubeconfig-secret
          value: $(params.kubeconfig-secret)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: timeout
          value: $(params.step-deadline)
    - name: publish-kubeconfig
      runAfter: [fix-up-guest]
      taskRef:
        name: publish-kubeconfig
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: api-host
          value: $(params.api-host)
        - name: kubeconfig-secret
          value: $(params.kubeconfig-secret)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: run-uid
          value: $(context.pipelineRun.uid)
        - name: timeout
          value: $(params.step-deadline)
  finally:
    - name: gather
      taskRef:
        name: gather
      when:
        - input: $(tasks.status)
          operator: in
          values: [Failed]
      timeout: 4m0s
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: name
          value: $(params.service)
        - name: kubeconfig-secret
          value: $(params.kubeconfig-secret)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: configmap
          value: $(params.service)-gather
        - name: timeout
          value: 3m
