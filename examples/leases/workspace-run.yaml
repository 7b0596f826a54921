# The run of simplest-run.yaml, for Tasks that take the kubeconfig from a workspace.
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: with-workspace-, namespace: guestcluster-pods}
spec:
  taskRunTemplate: {serviceAccountName: quickstart}
  workspaces:
    - {name: cluster, secret: {secretName: $(tasks.acquire.results.kubeconfig-secret)}}
  pipelineSpec:
    workspaces: [{name: cluster}]
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        retries: 2
        params: [{name: pool, value: quickstart}]
      - name: test
        runAfter: [acquire]
        workspaces: [{name: cluster}]
        taskSpec:
          workspaces: [{name: cluster}]
          steps:
            - name: test
              image: registry.k8s.io/kubectl:v1.38.0
              env: [{name: KUBECONFIG, value: $(workspaces.cluster.path)/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}]
              command: [kubectl, get, namespaces]
    finally:
      - name: collect
        # Without this guard, the pod would wait for a Secret that a failed acquire has never named.
        when: [{input: $(tasks.acquire.status), operator: in, values: [Succeeded]}]
        workspaces: [{name: cluster}]
        taskSpec:
          workspaces: [{name: cluster}]
          steps:
            - name: collect
              image: registry.k8s.io/kubectl:v1.38.0
              env: [{name: KUBECONFIG, value: $(workspaces.cluster.path)/kubeconfig}, {name: KUBERNETES_SERVICE_HOST}]
              command: [kubectl, get, events, --all-namespaces]
      - name: release
        taskRef: {name: release-cluster}
        retries: 2
