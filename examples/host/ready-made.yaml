# A pool whose clusters run a web server before they are leased.
# Apply it instead of pool.yaml, after inventory.yaml.
apiVersion: v1
kind: ConfigMap
metadata:
  name: install-web
  namespace: clusters
data:
  web.yaml: |
    apiVersion: v1
    kind: Namespace
    metadata: {name: ready-made}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: web, namespace: ready-made}
    spec:
      selector: {app: web}
      ports: [{port: 80, targetPort: 8080}]
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: ready-made}
    spec:
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          volumes: [{name: www, emptyDir: {}}]
          containers:
            - name: web
              image: docker.io/library/busybox:1.37
              command: [sh, -c, 'echo installed by setup | tee /www/index.html && exec httpd -f -p 8080 -h /www']
              volumeMounts: [{name: www, mountPath: /www}]
              readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1}
---
apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: install-web
  namespace: clusters
spec:
  description: Install a web server and wait until it is ready.
  params:
    - name: image
      description: Image with kubectl. Outside OpenShift it needs a numeric non-root user.
  workspaces:
    - name: kubeconfig
  tasks:
    - name: install
      params:
        - {name: image, value: $(params.image)}
      workspaces:
        - {name: kubeconfig, workspace: kubeconfig}
      taskSpec:
        params:
          - name: image
        workspaces:
          - name: kubeconfig
        volumes:
          - {name: manifests, configMap: {name: install-web}}
          - {name: tmp, emptyDir: {}}
        stepTemplate:
          env:
            - {name: KUBECONFIG, value: $(workspaces.kubeconfig.path)/kubeconfig}
            - {name: HOME, value: /tmp}
          volumeMounts:
            - {name: manifests, mountPath: /manifests, readOnly: true}
            - {name: tmp, mountPath: /tmp}
          computeResources:
            requests: {memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
        steps:
          # A run that loses its pod is repeated, so create would fail where apply succeeds.
          - name: apply
            image: $(params.image)
            command: [kubectl]
            args: [apply, --server-side, --filename=/manifests/web.yaml]
          - name: roll-out
            image: $(params.image)
            command: [kubectl]
            args: [rollout, status, deployment/web, --namespace=ready-made, --timeout=5m]
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: ready-made-pool
  namespace: clusters
spec:
  type: host
  minSize: 1
  maxSize: 1
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    setup:
      pipeline: install-web
      timeout: 10m
      params:
        image: ghcr.io/fluxcd/flux-cli:v2.7.2
    host:
      inventoryRef:
        name: lab
