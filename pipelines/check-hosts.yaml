apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: check-hosts
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  description: >-
    Checks that SSH hosts are reachable, supported and vacant, and reads their facts.
  params:
    - name: namespace
      description: Namespace of the Hosts and their state ConfigMaps.
    - name: job
      description: The hosts to check, as JSON; set by the controller.
  workspaces:
    - name: credentials
      description: SSH credentials, as files <Secret name>/<key>.
      optional: true
  tasks:
    - name: check-hosts
      taskRef: {name: check-hosts}
      timeout: 9m0s
      params:
        - {name: namespace, value: $(params.namespace)}
        - {name: job, value: $(params.job)}
      workspaces:
        - {name: credentials, workspace: credentials}
