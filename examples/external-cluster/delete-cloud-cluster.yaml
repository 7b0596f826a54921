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
    - name: credentials
      description: Secret with the credentials of the cloud account.
    - name: cli-image
      description: Image with kubectl and a shell.
  tasks:
    - name: delete
      params:
        - {name: service, value: $(params.service)}
        - {name: credentials, value: $(params.credentials)}
        - {name: cli-image, value: $(params.cli-image)}
      taskSpec:
        params:
          - name: service
          - name: credentials
          - name: cli-image
        volumes:
          - {name: credentials, secret: {secretName: $(params.credentials)}}
          - {name: cloud, configMap: {name: example-cloud, defaultMode: 0555}}
          - {name: tmp, emptyDir: {}}
        stepTemplate:
          env:
            - {name: HOME, value: /tmp}
            - {name: NAME, value: $(params.service)}
          volumeMounts:
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: cloud, mountPath: /cloud, readOnly: true}
            - {name: tmp, mountPath: /tmp}
          computeResources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
        steps:
          - name: delete
            image: $(params.cli-image)
            command: [sh, -ec]
            args:
              - |
                id=$(kubectl get secret "$NAME-state" --template='{{with .data}}{{base64decode .id}}{{end}}')
                # Without an ID, provisioning ended before it created anything.
                [ -z "$id" ] || /cloud/cloud delete "$id"
