# A pool whose clusters run OpenShift's monitoring, which the bundle turns off.
apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: enable-monitoring
  namespace: clusters
spec:
  description: Let the cluster version operator manage monitoring again, and wait for Prometheus.
  params:
    - name: image
      description: Image with sh and kubectl. Outside OpenShift it needs a numeric non-root user.
  workspaces:
    - name: kubeconfig
  tasks:
    - name: enable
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
          - {name: tmp, emptyDir: {}}
        stepTemplate:
          env:
            - {name: KUBECONFIG, value: $(workspaces.kubeconfig.path)/kubeconfig}
            - {name: HOME, value: /tmp}
          volumeMounts:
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
          - name: remove-overrides
            image: $(params.image)
            command: [sh, -ec]
            args:
              - |
                for name in cluster-monitoring-operator monitoring; do
                  find='{{range $i, $o := .spec.overrides}}{{if eq $o.name "'$name'"}}{{$i}}{{end}}{{end}}'
                  index=$(kubectl get clusterversion version -o go-template="$find")
                  [ -z "$index" ] ||
                    kubectl patch clusterversion version --type=json -p '[{"op":"remove","path":"/spec/overrides/'"$index"'"}]'
                done
          - name: wait
            image: $(params.image)
            command: [sh, -ec]
            args:
              - |
                kubectl wait statefulset/prometheus-k8s -n openshift-monitoring --for=create --timeout=10m
                kubectl rollout status statefulset/prometheus-k8s -n openshift-monitoring --timeout=10m
                kubectl wait clusteroperator/monitoring --for=condition=Available --timeout=10m
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: monitoring-pool
  namespace: clusters
spec:
  type: crc
  minSize: 1
  maxSize: 2
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 2h
    maxTTL: 8h
    maxPerNamespace: 2
  template:
    crcVersion: "4.22.14"
    vmCPURequest: 2
    pullSecretRef:
      name: pull-secret
    setup:
      pipeline: enable-monitoring
      params:
        image: ghcr.io/fluxcd/flux-cli:v2.7.2
