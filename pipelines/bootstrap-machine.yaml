apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: bootstrap-machine
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: >-
    Claims an SSH host, installs Kubernetes and applies a Cluster API Machine's cloud-config.
  params:
    - name: namespace
      description: Namespace of the Host and its state ConfigMap.
    - name: job
      description: The host, its claim and the software, as JSON; set by the controller.
  workspaces:
    - name: credentials
      description: SSH credentials, as files <Secret name>/<key>.
      optional: true
    - name: bootstrap-data
      description: The Machine's bootstrap Secret, with the key value.
      optional: true
  tasks:
    - name: bootstrap-machine
      taskRef: {name: bootstrap-machine}
      timeout: 29m0s
      params:
        - {name: namespace, value: $(params.namespace)}
        - {name: job, value: $(params.job)}
      workspaces:
        - {name: credentials, workspace: credentials}
        - {name: bootstrap-data, workspace: bootstrap-data}
