apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {generateName: first-run-, namespace: guestcluster-pods}
spec:
  taskRunTemplate: {serviceAccountName: quickstart}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        retries: 2
        params: [{name: pool, value: quickstart}]
      - name: load
        taskRef: {name: load-image}
        params:
          - {name: kubeconfig-secret, value: $(tasks.acquire.results.kubeconfig-secret)}
          - {name: images, value: "hello:dev=docker.io/library/busybox:1.37"}
      - name: test
        runAfter: [load]
        taskRef: {name: smoke-test}
        params: [{name: kubeconfig-secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
    finally:
      - name: release
        taskRef: {name: release-cluster}
        retries: 2
