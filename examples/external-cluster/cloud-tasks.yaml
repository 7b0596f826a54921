# These Tasks know nothing of Guestcluster, like those of a catalog. Replace them with the Tasks for your cloud.
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: example-cloud-create
  namespace: guestcluster-system
spec:
  description: Create a cluster in the example cloud, unless it exists, and write its kubeconfig.
  params:
    - {name: id, description: ID of the cluster.}
    - {name: name, description: Name in the address of the cluster.}
    - {name: identity-secret, description: Secret with certificates for the cluster.}
    - {name: cli-image, description: Image with kubectl and a shell.}
    - {name: image, description: 'Image with etcd, kube-apiserver and kube-controller-manager.'}
  workspaces:
    - {name: secrets, mountPath: /credentials, readOnly: true, description: Credentials of the cloud account.}
    - {name: output, description: Receives the file kubeconfig.}
  volumes:
    - {name: cloud, configMap: {name: example-cloud, defaultMode: 0555}}
    - {name: identity, secret: {secretName: $(params.identity-secret)}}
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
    - name: create
      image: $(params.cli-image)
      env:
        - {name: ID, value: $(params.id)}
        - {name: NAME, value: $(params.name)}
        - {name: NAMESPACE, value: $(context.taskRun.namespace)}
        - {name: IDENTITY, value: $(params.identity-secret)}
        - {name: IMAGE, value: $(params.image)}
      volumeMounts:
        - {name: cloud, mountPath: /cloud, readOnly: true}
        - {name: identity, mountPath: /identity, readOnly: true}
      script: |
        /cloud/cloud create "$ID"
        /cloud/cloud kubeconfig >$(workspaces.output.path)/kubeconfig
---
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: example-cloud-delete
  namespace: guestcluster-system
spec:
  description: Delete whatever exists of a cluster in the example cloud, and fail unless it is gone.
  params:
    - {name: id, description: ID of the cluster.}
    - {name: cli-image, description: Image with kubectl and a shell.}
  workspaces:
    - {name: secrets, mountPath: /credentials, readOnly: true, description: Credentials of the cloud account.}
  volumes:
    - {name: cloud, configMap: {name: example-cloud, defaultMode: 0555}}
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
    - name: delete
      image: $(params.cli-image)
      env: [{name: ID, value: $(params.id)}]
      volumeMounts: [{name: cloud, mountPath: /cloud, readOnly: true}]
      script: /cloud/cloud delete "$ID"
