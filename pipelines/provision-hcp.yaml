apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: provision-hcp
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    # The controller binds this ClusterRole to the instance's ServiceAccount,
    # in the instance's namespace, before it starts the run.
    guestcluster.opdev.io/step-cluster-role: guestcluster-provision-hcp
spec:
  description: >-
    Creates a HyperShift hosted cluster whose nodes are KubeVirt VMs. Each task
    can be retried after an interruption at any point.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: instance-uid
      description: UID of the ClusterInstance.
    - name: hosted-cluster
      description: Name of HostedCluster and NodePool.
    - name: service
      description: Prefix of the names of the instance's objects.
      default: ""
    - name: api-host
      description: External host of the guest API.
    - name: serving-secret
      description: Secret with the certificate for that host.
    - name: kubeconfig-secret
      description: Secret that receives the kubeconfig.
    - name: identity-secret
      description: Secret with serving CA, pull secret, SSH key and mirrors.
    - name: ssh-key
      description: true when the identity Secret has an SSH key for the nodes, else empty.
    - name: release-image
      description: Image of the OpenShift release.
    - name: availability-policy
      description: Availability of the control plane, SingleReplica or HighlyAvailable.
    - name: replicas
      description: Number of nodes.
    - name: memory
      description: Memory of each node.
    - name: cores
      description: CPU cores of each node.
    - name: root-volume-size
      description: Size of the root volume of each node.
    - name: storage-class
      description: StorageClass of root volumes and etcd; empty is the cluster's default.
    - name: node-selector
      description: Node selector of the VMs, as key=value,key=value; may be empty.
    - name: arch
      description: Architecture of the nodes.
    # These do not overlap OpenShift's default networks, 10.128.0.0/14 and 172.30.0.0/16.
    - name: cluster-network
      description: Network of the guest's pods, from template.hcp.podCIDR.
      default: 10.132.0.0/14
    - name: service-network
      description: Network of the guest's Services, from template.hcp.serviceCIDR.
      default: 172.31.0.0/16
    - name: api-publishing
      description: How the nodes reach the API, from template.hcp.apiPublishing.
      default: LoadBalancer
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
    - name: create-hosted-cluster
      taskRef:
        name: create-hosted-cluster
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: hosted-cluster
          value: $(params.hosted-cluster)
        - name: release-image
          value: $(params.release-image)
        - name: api-host
          value: $(params.api-host)
        - name: serving-secret
          value: $(params.serving-secret)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: ssh-key
          value: $(params.ssh-key)
        - name: availability-policy
          value: $(params.availability-policy)
        - name: storage-class
          value: $(params.storage-class)
        - name: cluster-network
          value: $(params.cluster-network)
        - name: service-network
          value: $(params.service-network)
        - name: api-publishing
          value: $(params.api-publishing)
        - name: timeout
          value: $(params.step-deadline)
    - name: create-node-pool
      runAfter: [create-hosted-cluster]
      taskRef:
        name: create-node-pool
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: hosted-cluster
          value: $(params.hosted-cluster)
        - name: release-image
          value: $(params.release-image)
        - name: replicas
          value: $(params.replicas)
        - name: memory
          value: $(params.memory)
        - name: cores
          value: $(params.cores)
        - name: root-volume-size
          value: $(params.root-volume-size)
        - name: storage-class
          value: $(params.storage-class)
        - name: node-selector
          value: $(params.node-selector)
        - name: arch
          value: $(params.arch)
        - name: timeout
          value: $(params.step-deadline)
    - name: publish-kubeconfig
      runAfter: [create-node-pool]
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
        - name: hosted-cluster
          value: $(params.hosted-cluster)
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
        - name: type
          value: hcp
        - name: name
          value: $(params.hosted-cluster)
        - name: kubeconfig-secret
          value: $(params.kubeconfig-secret)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: configmap
          value: $(params.service)-gather
        - name: timeout
          value: 3m
