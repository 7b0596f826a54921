{{- /* A pod like the controller's, which fails while clusters exist. */ -}}
{{- if include "guestcluster.checksUninstall" . -}}
{{- $file := "manifests/core/guestcluster-system/deployment-guestcluster-controller.yaml" -}}
{{- $controller := include "guestcluster.read" (dict "root" . "file" $file) | fromYaml -}}
{{- include "guestcluster.editController" (dict "object" $controller "Values" .Values) -}}
{{- $pod := $controller.spec.template.spec -}}
{{- $metadata := $controller.spec.template.metadata -}}
{{- $container := first $pod.containers -}}
apiVersion: v1
kind: Pod
metadata:
  name: guestcluster-uninstall-check
  namespace: {{ $controller.metadata.namespace }}
  {{- /* With the controller's name, its Service would select this pod. */}}
  labels: {{ set $metadata.labels "app.kubernetes.io/name" "guestcluster-uninstall-check" | toJson }}
  annotations:
    {{- with $metadata.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- omit $pod "containers" "affinity" "topologySpreadConstraints" | toYaml | nindent 2 }}
  {{- /* The controller's anti-affinity could leave no node for this pod. */}}
  {{- with get ($pod.affinity | default dict) "nodeAffinity" }}
  affinity:
    nodeAffinity: {{ toJson . }}
  {{- end }}
  restartPolicy: Never
  containers:
  - name: check
    args: [--check-uninstall]
    terminationMessagePolicy: FallbackToLogsOnError
    {{- pick $container "image" "resources" "securityContext" | toYaml | nindent 4 }}
{{- end }}
