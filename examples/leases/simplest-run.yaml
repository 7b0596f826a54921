apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: first-test-, namespace: guestcluster-pods}
spec:
  taskRunTemplate: {serviceAccountName: quickstart}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        retries: 2
        params: [{name: pool, value: quickstart}]
      - name: test
        params: [{name: secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
        taskSpec:
          params: [{name: secret}]
          volumes: [{name: cluster, secret: {secretName: $(params.secret)}}]
          steps:
            - name: test
              image: registry.k8s.io/kubectl:v1.38.0
              env: [{name: KUBECONFIG, value: /cluster/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}]
              volumeMounts: [{name: cluster, mountPath: /cluster}]
              command: [kubectl, get, namespaces]
    finally:
      - name: collect
        params: [{name: secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
        taskSpec:
          params: [{name: secret}]
          volumes: [{name: cluster, secret: {secretName: $(params.secret)}}]
          steps:
            - name: collect
              image: registry.k8s.io/kubectl:v1.38.0
              env: [{name: KUBECONFIG, value: /cluster/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}]
              volumeMounts: [{name: cluster, mountPath: /cluster}]
              command: [kubectl, get, events, --all-namespaces]
      - name: release
        taskRef: {name: release-cluster}
        retries: 2
