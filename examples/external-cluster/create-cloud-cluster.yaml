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
    - name: credentials
      description: Secret with the credentials of the cloud account.
    - name: cli-image
      description: Image with kubectl and a shell.
    - name: image
      description: Image with etcd, kube-apiserver and kube-controller-manager.
  results:
    - {name: api-endpoint, value: $(tasks.create.results.api-endpoint)}
    - {name: ocp-version, value: $(tasks.create.results.ocp-version)}
  tasks:
    - name: create
      params:
        - {name: namespace, value: $(params.namespace)}
        - {name: service, value: $(params.service)}
        - {name: kubeconfig-secret, value: $(params.kubeconfig-secret)}
        - {name: identity-secret, value: $(params.identity-secret)}
        - {name: credentials, value: $(params.credentials)}
        - {name: cli-image, value: $(params.cli-image)}
        - {name: image, value: $(params.image)}
        - {name: run-uid, value: $(context.pipelineRun.uid)}
      taskSpec:
        params:
          - name: namespace
          - name: service
          - name: kubeconfig-secret
          - name: identity-secret
          - name: credentials
          - name: cli-image
          - name: image
          - name: run-uid
        results:
          - name: api-endpoint
          - name: ocp-version
        volumes:
          - {name: credentials, secret: {secretName: $(params.credentials)}}
          - {name: cloud, configMap: {name: example-cloud, defaultMode: 0555}}
          - {name: identity, secret: {secretName: $(params.identity-secret)}}
          - {name: tmp, emptyDir: {}}
        stepTemplate:
          env:
            - {name: HOME, value: /tmp}
            - {name: NAME, value: $(params.service)}
          volumeMounts:
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: cloud, mountPath: /cloud, readOnly: true}
            - {name: identity, mountPath: /identity, readOnly: true}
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
          - name: create
            image: $(params.cli-image)
            env:
              - {name: NAMESPACE, value: $(params.namespace)}
              - {name: IDENTITY, value: $(params.identity-secret)}
              - {name: IMAGE, value: $(params.image)}
            command: [sh, -ec]
            args:
              - |
                # Save the ID before the cluster exists, and reuse that of an interrupted attempt.
                id=$(kubectl get secret "$NAME-state" --template='{{with .data}}{{base64decode .id}}{{end}}')
                if [ -z "$id" ]; then
                  id=c-$(cut -c1-8 /proc/sys/kernel/random/uuid)
                  kubectl patch secret "$NAME-state" --patch="stringData: {id: $id}"
                fi
                /cloud/cloud create "$id"
                /cloud/cloud kubeconfig >/tmp/kubeconfig
          - name: publish
            image: $(params.cli-image)
            command: [sh, -ec]
            args:
              - |
                guest() { kubectl --kubeconfig=/tmp/kubeconfig "$@"; }
                until guest --request-timeout=5s get --raw=/version >/tmp/version; do sleep 1; done
                sed -n 's/.*"gitVersion": *"v\([^"]*\)".*/\1/p' /tmp/version | tr -d '\n' >$(results.ocp-version.path)
                guest config view --minify --output='jsonpath={.clusters[0].cluster.server}' >$(results.api-endpoint.path)
                kubectl create secret generic $(params.kubeconfig-secret) --dry-run=client --output=json \
                  --from-file=/tmp/kubeconfig --from-file=ocpVersion=$(results.ocp-version.path) \
                  --from-literal=runUID=$(params.run-uid) >/tmp/patch
                kubectl patch secret $(params.kubeconfig-secret) --patch-file=/tmp/patch
