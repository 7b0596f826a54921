apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: first-test-, namespace: ci}
spec:
  timeouts: {pipeline: 1h30m0s, tasks: 1h20m0s, finally: 10m0s}
  taskRunTemplate: {serviceAccountName: pipeline}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        retries: 2
        timeout: 55m0s
        params:
          - {name: pool, value: okd-pool}
          - {name: pool-namespace, value: clusters}
          - {name: ttl, value: 1h}
      - name: test
        timeout: 20m0s
        params:
          - {name: kubeconfig-secret, value: $(tasks.acquire.results.kubeconfig-secret)}
        taskSpec:
          params: [{name: kubeconfig-secret}]
          volumes:
            - {name: cluster, secret: {secretName: $(params.kubeconfig-secret)}}
            - {name: tmp, emptyDir: {}}
          steps:
            - name: test
              image: ghcr.io/fluxcd/flux-cli:v2.7.2   # or any image with kubectl and a shell
              env: [{name: KUBECONFIG, value: /tmp/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}, {name: HOME, value: /tmp}]
              volumeMounts: [{name: cluster, mountPath: /cluster}, {name: tmp, mountPath: /tmp}]
              command: [sh, -ec]
              args:
                - |
                  cp /cluster/kubeconfig "$KUBECONFIG"
                  kubectl create configmap x --output=yaml
                  kubectl create namespace demo
                  kubectl config set-context --current --namespace=demo
    finally:
      - name: release
        taskRef: {name: release-cluster}
        retries: 2
        timeout: 5m0s
