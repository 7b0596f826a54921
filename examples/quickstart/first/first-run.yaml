apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: first-run-, namespace: guestcluster-quickstart}
spec:
  taskRunTemplate: {serviceAccountName: quickstart}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        retries: 2
        params: [{name: pool, value: quickstart}]
      - name: test
        taskRef: {name: smoke-test}
        params: [{name: kubeconfig-secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
    finally:
      - name: release
        taskRef: {name: release-cluster}
        retries: 2
