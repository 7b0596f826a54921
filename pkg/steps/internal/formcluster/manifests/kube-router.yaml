# kube-router as a firewall only: it enforces NetworkPolicies, and leaves routes and Services alone.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kube-router, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kube-router}
# It starts the informers of all its controllers, also of those that are off.
rules:
  - {apiGroups: [""], resources: [endpoints, namespaces, nodes, pods, services], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kube-router}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kube-router}
subjects: [{kind: ServiceAccount, name: kube-router, namespace: kube-system}]
---
# It selects no pod, and is deleted before the cluster is Ready. Its rule needs both types of ipset that kube-router uses.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: "${TRIAL_POLICY}", namespace: kube-system}
spec:
  podSelector:
    matchLabels: {k8s-app: "${TRIAL_POLICY}"}
  ingress:
    - from: [{ipBlock: {cidr: 192.0.2.0/24}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-router
  namespace: kube-system
  labels: {k8s-app: kube-router}
spec:
  selector:
    matchLabels: {k8s-app: kube-router}
  template:
    metadata:
      labels: {k8s-app: kube-router}
    spec:
      serviceAccountName: kube-router
      priorityClassName: system-node-critical
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
        - name: kube-router
          image: "${IMAGE}"
          args:
            - --run-firewall=true
            - --run-router=false
            - --run-service-proxy=false
            - --service-cluster-ip-range=${SERVICE_CIDR}
            - --health-port=0
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # With this address, it does not depend on kube-proxy's rules.
            - {name: KUBERNETES_SERVICE_HOST, value: "${API_HOST}"}
            - {name: KUBERNETES_SERVICE_PORT, value: "${API_PORT}"}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          securityContext: {privileged: true}
          volumeMounts: [{name: xtables-lock, mountPath: /run/xtables.lock}]
      volumes:
        - name: xtables-lock
          hostPath: {path: /run/xtables.lock, type: FileOrCreate}
