apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: single-pod-kubernetes
  namespace: guestcluster-system
  annotations:
    # The controller binds this ClusterRole to the instance's ServiceAccount,
    # in the instance's namespace, before it starts the run.
    guestcluster.opdev.io/step-cluster-role: single-pod-kubernetes-steps
spec:
  description: A Kubernetes control plane in one pod, as an example of a custom topology.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: instance-uid
      description: UID of the ClusterInstance.
    - name: service
      description: Name of the instance's Service.
    - name: api-host
      description: External host of the guest API.
    - name: kubeconfig-secret
      description: Secret that receives the kubeconfig.
    - name: identity-secret
      description: Secret with the guest's certificates.
    - name: image
      description: Image of the guest; set template.params.image in the pool.
      default: ""
    - name: etcd-image
      description: Image with /usr/local/bin/etcd, such as registry.k8s.io/etcd; overrides image.
      default: ""
    - name: apiserver-image
      description: Image with /usr/local/bin/kube-apiserver, such as registry.k8s.io/kube-apiserver; overrides image.
      default: ""
    - name: controller-manager-image
      description: Image with /usr/local/bin/kube-controller-manager, such as registry.k8s.io/kube-controller-manager; overrides image.
      default: ""
  results:
    - name: api-endpoint
      description: External URL of the guest API.
      value: $(tasks.publish-kubeconfig.results.api-endpoint)
    - name: ocp-version
      description: Version the guest reports.
      value: $(tasks.publish-kubeconfig.results.ocp-version)
  tasks:
    - name: boot-kubernetes
      taskRef:
        name: boot-kubernetes
      timeout: 8m0s
      params:
        - name: instance
          value: $(params.instance)
        - name: namespace
          value: $(params.namespace)
        - name: instance-uid
          value: $(params.instance-uid)
        - name: service
          value: $(params.service)
        - name: api-host
          value: $(params.api-host)
        - name: identity-secret
          value: $(params.identity-secret)
        - name: image
          value: $(params.image)
        - name: etcd-image
          value: $(params.etcd-image)
        - name: apiserver-image
          value: $(params.apiserver-image)
        - name: controller-manager-image
          value: $(params.controller-manager-image)
        - name: timeout
          value: 7m
    - name: publish-kubeconfig
      runAfter: [boot-kubernetes]
      taskRef:
        name: publish-kubeconfig
      timeout: 5m0s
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
          value: 4m
