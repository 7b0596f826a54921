apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: smoke-test
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: Runs the image hello:dev on a leased cluster. Copy it for your own tests.
  params:
    - name: kubeconfig-secret
      description: Secret with the cluster's kubeconfig.
  volumes:
    - {name: cluster, secret: {secretName: $(params.kubeconfig-secret)}}
  steps:
    - name: test
      image: registry.k8s.io/kubectl:v1.36.3
      command: [kubectl, run, hello, "--image=hello:dev", --restart=Never, --attach, --, echo, Hello from a leased cluster]
      env: [{name: KUBECONFIG, value: /cluster/kubeconfig}]
      volumeMounts: [{name: cluster, mountPath: /cluster}]
