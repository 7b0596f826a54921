# The operator is a shell loop around kubectl, so the bundle is the only image to build.
apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  name: greeter.v0.1.0
spec:
  displayName: Greeter
  description: Writes a ConfigMap for each Greeting in its namespace.
  version: 0.1.0
  minKubeVersion: 1.29.0
  provider: {name: Guestcluster}
  installModes:
    - {type: OwnNamespace, supported: true}
    - {type: SingleNamespace, supported: false}
    - {type: MultiNamespace, supported: false}
    - {type: AllNamespaces, supported: false}
  customresourcedefinitions:
    owned:
      - {name: greetings.example.com, version: v1, kind: Greeting}
  install:
    strategy: deployment
    spec:
      permissions:
        - serviceAccountName: greeter
          rules:
            - {apiGroups: [example.com], resources: [greetings], verbs: [get, list]}
            - {apiGroups: [example.com], resources: [greetings/status], verbs: [get, patch]}
            - {apiGroups: [""], resources: [configmaps], verbs: [get, create, patch]}
      deployments:
        - name: greeter
          spec:
            selector:
              matchLabels: {app: greeter}
            template:
              metadata:
                labels: {app: greeter}
              spec:
                serviceAccountName: greeter
                volumes:
                  - {name: tmp, emptyDir: {}}
                containers:
                  - name: greeter
                    image: ghcr.io/fluxcd/flux-cli:v2.7.2
                    env:
                      - {name: HOME, value: /tmp}
                    command: [sh, -c]
                    args:
                      - |
                        while sleep 2; do
                          kubectl get greetings --no-headers -o custom-columns=:.metadata.name,:.spec.recipient |
                            while read -r name recipient; do
                              kubectl create configmap "$name" --from-literal="text=Hello, $recipient!" \
                                --dry-run=client -o yaml | kubectl apply -f - &&
                                kubectl patch greeting "$name" --subresource=status --type=merge \
                                  -p '{"status": {"phase": "Ready"}}'
                            done
                        done
                    volumeMounts:
                      - {name: tmp, mountPath: /tmp}
                    securityContext:
                      runAsNonRoot: true
                      allowPrivilegeEscalation: false
                      capabilities: {drop: [ALL]}
                      seccompProfile: {type: RuntimeDefault}
