apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: smoke-test
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: Creates a namespace on a leased cluster. Copy it for your own tests.
  params:
    - name: kubeconfig-secret
      description: Secret with the cluster's kubeconfig.
  volumes:
    - {name: cluster, secret: {secretName: $(params.kubeconfig-secret)}}
  steps:
    - name: test
      image: registry.k8s.io/kubectl:v1.38.0
      command: [kubectl, create, namespace, hello]
      env: [{name: KUBECONFIG, value: /cluster/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}, {name: HOME, value: /tekton/home}]
      volumeMounts: [{name: cluster, mountPath: /cluster}]
