apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: create-cloud-cluster
  namespace: guestcluster-system
spec:
  description: Create a cluster in the example cloud and publish its kubeconfig.
  params:
    - name: instance
      description: Name of the ClusterInstance.
    - name: namespace
      description: Namespace of the ClusterInstance.
    - name: service
      description: Name that is unique to the instance.
    - name: kubeconfig-secret
      description: Secret that receives the kubeconfig.
    - name: identity-secret
      description: Secret with certificates for the cluster.
    - name: cli-image
      description: Image with kubectl and a shell.
    - name: image
      description: Image with etcd, kube-apiserver and kube-controller-manager.
  workspaces:
    - name: credentials
      description: Credentials of the cloud account.
    - name: handoff
      description: Carries the kubeconfig from one Task to the next.
  results:
    - {name: api-endpoint, value: $(tasks.publish.results.api-endpoint)}
    - {name: ocp-version, value: $(tasks.publish.results.ocp-version)}
  tasks:
    - name: id
      taskRef: {name: cloud-cluster-id}
      params:
        - {name: create, value: "true"}
        - {name: service, value: $(params.service)}
        - {name: cli-image, value: $(params.cli-image)}
    - name: create
      taskRef: {name: example-cloud-create}
      params:
        - {name: id, value: $(tasks.id.results.id)}
        - {name: name, value: $(params.service)}
        - {name: identity-secret, value: $(params.identity-secret)}
        - {name: cli-image, value: $(params.cli-image)}
        - {name: image, value: $(params.image)}
      workspaces:
        - {name: secrets, workspace: credentials}
        - {name: output, workspace: handoff}
    - name: publish
      runAfter: [create]
      taskRef: {name: publish-external-kubeconfig}
      params:
        - {name: kubeconfig-secret, value: $(params.kubeconfig-secret)}
        - {name: run-uid, value: $(context.pipelineRun.uid)}
        - {name: cli-image, value: $(params.cli-image)}
      workspaces:
        - {name: input, workspace: handoff}
