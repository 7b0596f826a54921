{{- /* The release has no such ConfigMap, so that without this value it can have another owner. */ -}}
{{- with .Values.config -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: config-controller
  namespace: {{ $.Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: guestcluster
data:
  {{- range $key, $value := . }}
  {{ $key }}: {{ toString $value | toJson }}
  {{- end }}
{{- end }}
