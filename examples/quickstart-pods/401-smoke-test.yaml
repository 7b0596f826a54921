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
  stepTemplate:
    image: registry.k8s.io/kubectl:v1.38.0
    env: [{name: KUBECONFIG, value: /cluster/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}, {name: HOME, value: /tekton/home}]
    volumeMounts: [{name: cluster, mountPath: /cluster}]
  steps:
    # If your image has no sleep, give it another command that keeps running.
    - name: start
      command: [kubectl, run, hello, "--image=hello:dev", --restart=Never, --, sleep, "86400"]
    - name: wait
      command: [kubectl, wait, pod/hello, --for=condition=Ready, --timeout=2m]
    # kubectl exec returns all output and the exit code. kubectl run --attach can lose the first lines.
    - name: test
      command: [kubectl, exec, hello, --, echo, Hello from a leased cluster]
