apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: delete-cloud-cluster
  namespace: guestcluster-system
spec:
  description: Delete whatever exists of a cluster in the example cloud.
  params:
    - name: service
      description: Name that is unique to the instance.
    - name: cli-image
      description: Image with kubectl and a shell.
  workspaces:
    - name: credentials
      description: Credentials of the cloud account.
  tasks:
    - name: id
      taskRef: {name: cloud-cluster-id}
      params:
        - {name: service, value: $(params.service)}
        - {name: cli-image, value: $(params.cli-image)}
    - name: delete
      # Without an ID, provisioning ended before it created anything.
      when: [{input: $(tasks.id.results.id), operator: notin, values: [""]}]
      taskRef: {name: example-cloud-delete}
      params:
        - {name: id, value: $(tasks.id.results.id)}
        - {name: cli-image, value: $(params.cli-image)}
      workspaces:
        - {name: secrets, workspace: credentials}
