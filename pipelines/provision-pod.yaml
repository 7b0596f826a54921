apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: provision-pod
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: Creates a Kubernetes cluster in an instance's node pods with kubeadm.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: instance-uid
      description: UID of the ClusterInstance.
    - name: service
      description: Prefix of the names of the instance's objects.
      default: ""
    - name: api-host
      description: External host of the guest API.
    - name: kubeconfig-secret
      description: Existing Secret, owned by the ClusterInstance, that receives the kubeconfig.
    - name: identity-secret
      description: Secret whose key pod-job.json lists the pods and the template.
    - name: step-deadline
      description: Time or duration after which steps fail and report what they were waiting for; set by the controller.
      default: 54m
  results:
    - name: api-endpoint
      description: External URL of the guest API.
      value: $(tasks.provision-pod.results.api-endpoint)
    - name: ocp-version
      description: Version of Kubernetes.
      value: $(tasks.provision-pod.results.ocp-version)
  tasks:
    # The controller sets each task's timeout from provisioning.timeout.
    - name: provision-pod
      taskRef:
        name: provision-pod
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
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
        - name: type
          value: pod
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
