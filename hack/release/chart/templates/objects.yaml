{{- /* The CRDs are rendered here too, because Helm never upgrades those in crds/. */ -}}
{{- if ne .Release.Namespace "guestcluster-system" -}}
{{- fail (printf "Guestcluster cannot run in the namespace %s: pass --namespace guestcluster-system" .Release.Namespace) -}}
{{- end -}}
{{- if hasKey (.Values.podLabels | default dict) "app.kubernetes.io/name" -}}
{{- fail "podLabels cannot set app.kubernetes.io/name: the Deployment and the Service select by it" -}}
{{- end -}}
{{- range $key, $_ := .Values.podAnnotations -}}
{{- if hasPrefix "helm.sh/" $key }}{{ fail (printf "podAnnotations cannot set %s: it would change the uninstall hook" $key) }}{{ end -}}
{{- end -}}
{{- $groups := list "core" -}}
{{- if and .Values.admissionPolicy.enabled (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}{{ $groups = append $groups "policy" }}{{ end -}}
{{- if .Values.monitoring.enabled }}{{ $groups = append $groups "monitoring" }}{{ end -}}
{{- range $group := $groups -}}
{{- range $file, $_ := $.Files.Glob (printf "manifests/%s/**" $group) -}}
{{- $object := include "guestcluster.read" (dict "root" $ "file" $file) | fromYaml -}}
{{- with $object.Error }}{{ fail (printf "%s: %s" $file .) }}{{ end -}}
{{- $edit := dict "object" $object "Values" $.Values -}}
{{- if eq (base $file) "deployment-guestcluster-controller.yaml" -}}
{{- include "guestcluster.editController" $edit -}}
{{- else if eq (base $file) "task-fetch-bundle.yaml" -}}
{{- include "guestcluster.addProxy" $edit -}}
{{- else if eq (base $file) "configmap-config-logging.yaml" -}}
{{- $_ := set $object.data "loglevel.guestcluster-controller" $.Values.logLevel -}}
{{- else if eq $group "monitoring" -}}
{{- $_ := mergeOverwrite $object.metadata.labels ($.Values.monitoring.labels | default dict) -}}
{{- end }}
---
{{ toYaml $object }}
{{ end -}}
{{- end -}}
