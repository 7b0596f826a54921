apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: reset-host
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: >-
    Removes Kubernetes from an SSH host and compares the host with its baseline.
  params:
    - name: namespace
      description: Namespace of the Hosts and their state ConfigMaps.
    - name: job
      description: The host, its claim, the mode and the policy, as JSON; set by the controller.
  workspaces:
    - name: credentials
      description: SSH credentials, as files <Secret name>/<key>.
      optional: true
  tasks:
    - name: reset-host
      taskRef: {name: reset-host}
      timeout: 39m0s
      params:
        - {name: namespace, value: $(params.namespace)}
        - {name: job, value: $(params.job)}
      workspaces:
        - {name: credentials, workspace: credentials}
