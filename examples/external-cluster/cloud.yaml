# A simulated cloud: an account, its credentials and a command line. A cluster is a pod
# and a Service without owner references, so only the deprovision Pipeline deletes it.
apiVersion: v1
kind: ServiceAccount
metadata: {name: example-cloud, namespace: clusters}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: example-cloud
  namespace: clusters
  annotations:
    kubernetes.io/service-account.name: example-cloud
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: example-cloud, namespace: clusters}
rules:
  - apiGroups: [""]
    resources: [pods, services]
    verbs: [get, list, watch, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: example-cloud, namespace: clusters}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: example-cloud}
subjects: [{kind: ServiceAccount, name: example-cloud, namespace: clusters}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: example-cloud, namespace: clusters}
data:
  cloud: |
    #!/bin/sh
    set -eu
    api() {
      kubectl --server=https://kubernetes.default.svc --certificate-authority=/credentials/ca.crt \
        --token="$(cat /credentials/token)" --namespace="$(cat /credentials/namespace)" "$@"
    }
    case $1 in
    create)
      sed "s|@ID@|$2|; s|@NAME@|$NAME|; s|@IDENTITY@|$IDENTITY|; s|@IMAGE@|$IMAGE|" /cloud/cluster.yaml | api apply --server-side --filename=-
      api wait "pod/$2" --for=condition=Ready --timeout=5m ;;
    kubeconfig)
      kubectl --kubeconfig=/cloud/kubeconfig config view --flatten | sed "s|//localhost:|//$NAME.$NAMESPACE.svc:|" ;;
    delete)
      api delete pods,services --selector="example.com/cloud-id=$2" ;;
    esac
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: admin
    contexts: [{name: admin, context: {cluster: cloud, user: admin}}]
    clusters: [{name: cloud, cluster: {server: "https://localhost:6443", certificate-authority: /identity/serving-ca.crt}}]
    users: [{name: admin, user: {client-certificate: /identity/admin.crt, client-key: /identity/admin.key}}]
  cluster.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: "@NAME@", labels: {example.com/cloud-id: "@ID@"}}
    spec:
      selector: {example.com/cloud-id: "@ID@"}
      ports: [{port: 6443}]
    ---
    apiVersion: v1
    kind: Pod
    metadata:
      name: "@ID@"
      labels: {example.com/cloud-id: "@ID@"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      volumes:
        - {name: identity, secret: {secretName: "@IDENTITY@"}}
        - {name: cloud, configMap: {name: example-cloud}}
        - {name: tmp, emptyDir: {}}
      initContainers:
        - name: etcd
          image: "@IMAGE@"
          restartPolicy: Always
          workingDir: /tmp
          # Sockets, because a port would be open to everyone who may forward ports.
          command:
            - /usr/local/bin/etcd
            - --data-dir=/tmp/etcd
            - --listen-client-urls=unix:///tmp/etcd.sock
            - --listen-peer-urls=unix://etcd-peer.sock
            - --advertise-client-urls=http://localhost:2379
            - --unsafe-no-fsync
            - --log-level=warn
          securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: &mounts
            - {name: identity, mountPath: /identity}
            - {name: cloud, mountPath: /cloud}
            - {name: tmp, mountPath: /tmp}
        - name: kube-apiserver
          image: "@IMAGE@"
          restartPolicy: Always
          command:
            - /usr/local/bin/kube-apiserver
            - --etcd-servers=unix:///tmp/etcd.sock
            - --client-ca-file=/identity/admin-ca.crt
            - --tls-cert-file=/identity/serving.crt
            - --tls-private-key-file=/identity/serving.key
            - --authorization-mode=RBAC
            - --service-cluster-ip-range=10.96.0.0/24
            - --service-account-issuer=https://kubernetes.default.svc
            - --service-account-signing-key-file=/identity/serving.key
            - --service-account-key-file=/identity/serving.crt
            - --endpoint-reconciler-type=none
          startupProbe: {httpGet: {scheme: HTTPS, port: 6443, path: /readyz}, periodSeconds: 1, failureThreshold: 300}
          securityContext: *restricted
          volumeMounts: *mounts
      containers:
        - name: kube-controller-manager
          image: "@IMAGE@"
          command:
            - /usr/local/bin/kube-controller-manager
            - --kubeconfig=/cloud/kubeconfig
            - --controllers=namespace-controller,serviceaccount-controller,garbage-collector-controller
            - --leader-elect=false
            - --secure-port=0
          securityContext: *restricted
          volumeMounts: *mounts
