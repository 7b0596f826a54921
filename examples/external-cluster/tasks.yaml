# These Tasks adapt the Tasks in cloud-tasks.yaml to Guestcluster. They need no change for another cloud.
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: cloud-cluster-id
  namespace: guestcluster-system
spec:
  description: Return the ID in the instance's state Secret.
  params:
    - {name: create, default: "false", description: Save a new ID if there is none.}
    - {name: service, description: Name that is unique to the instance.}
    - {name: cli-image, description: Image with kubectl and a shell.}
  results:
    - {name: id, description: Name for the cluster in the cloud. It is empty if none was saved.}
  stepTemplate:
    env: [{name: HOME, value: /tekton/home}]
    computeResources:
      requests: {cpu: 20m, memory: 64Mi}
      limits: {memory: 256Mi}
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
  steps:
    - name: id
      image: $(params.cli-image)
      script: |
        id=$(kubectl get secret $(params.service)-state --template='{{with .data}}{{base64decode .id}}{{end}}')
        if [ -z "$id" ] && [ "$(params.create)" = true ]; then
          id=c-$(cut -c1-13 /proc/sys/kernel/random/uuid)
          kubectl patch secret $(params.service)-state --patch="stringData: {id: $id}"
        fi
        printf %s "$id" >$(results.id.path)
---
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: publish-external-kubeconfig
  namespace: guestcluster-system
spec:
  description: Wait until a cluster answers, and give its kubeconfig to Guestcluster.
  params:
    - {name: kubeconfig-secret, description: Secret that receives the kubeconfig.}
    - {name: run-uid, description: UID of the PipelineRun.}
    - {name: cli-image, description: Image with kubectl and a shell.}
    - {name: file, default: kubeconfig, description: Path of the kubeconfig in the workspace.}
  workspaces:
    - {name: input, readOnly: true, description: Has the kubeconfig.}
  results:
    - {name: api-endpoint, description: Address of the cluster.}
    - {name: ocp-version, description: Version of the cluster.}
  stepTemplate:
    env: [{name: HOME, value: /tekton/home}]
    computeResources:
      requests: {cpu: 20m, memory: 64Mi}
      limits: {memory: 256Mi}
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
  steps:
    - name: publish
      image: $(params.cli-image)
      script: |
        cd
        kubectl --kubeconfig=$(workspaces.input.path)/$(params.file) config view --minify --flatten >kubeconfig
        guest() { kubectl --kubeconfig=kubeconfig "$@"; }
        until guest --request-timeout=5s get --raw=/version >version; do sleep 1; done
        sed -n 's/.*"gitVersion": *"v\([^"]*\)".*/\1/p' version >$(results.ocp-version.path)
        guest config view --output='jsonpath={.clusters[0].cluster.server}' >$(results.api-endpoint.path)
        kubectl create secret generic $(params.kubeconfig-secret) --dry-run=client --output=json \
          --from-file=kubeconfig --from-file=ocpVersion=$(results.ocp-version.path) \
          --from-literal=runUID=$(params.run-uid) >patch
        kubectl patch secret $(params.kubeconfig-secret) --patch-file=patch
