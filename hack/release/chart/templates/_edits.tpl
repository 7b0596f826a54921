{{/* The image to use. Takes the values, the name of the image and the release's reference. */}}
{{- define "guestcluster.image" -}}
{{- $images := .Values.images -}}
{{- get $images .name | default (printf "%s/%s" ($images.repository | default (dir .released) | trimSuffix "/") (base .released)) -}}
{{- end -}}

{{/* The text of a file of manifests/, with the images to use. */}}
{{- define "guestcluster.read" -}}
{{- $text := .root.Files.Get .file -}}
{{- range $name, $released := dict "controller" "CONTROLLER_IMAGE" "steps" "STEPS_IMAGE" -}}
{{- $text = replace $released (include "guestcluster.image" (dict "Values" $.root.Values "name" $name "released" $released)) $text -}}
{{- end -}}
{{- $text -}}
{{- end -}}

{{/* Prints "true" unless the uninstall check is disabled. A missing value does not disable it. */}}
{{- define "guestcluster.checksUninstall" -}}
{{- if dig "enabled" true (.Values.uninstallCheck | default dict) }}true{{ end -}}
{{- end -}}

{{/* The following templates change .object in place, and print nothing. */}}

{{- define "guestcluster.editController" -}}
{{- $pod := .object.spec.template.spec -}}
{{- $container := first $pod.containers -}}
{{- $_ := set .object.spec "replicas" .Values.replicas -}}
{{- $metadata := .object.spec.template.metadata -}}
{{- range $field, $added := dict "labels" .Values.podLabels "annotations" .Values.podAnnotations -}}
{{- with $added }}{{ $_ := set $metadata $field (mergeOverwrite (get $metadata $field | default dict) .) }}{{ end -}}
{{- end -}}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" -}}
{{- with get $.Values $field }}{{ $_ := set $pod $field . }}{{ end -}}
{{- end -}}
{{- $_ := set $container "resources" (.Values.resources | default dict) -}}
{{- $args := $container.args | default list -}}
{{- range .Values.imagePullSecrets }}{{ $args = append $args (print "--step-pull-secret=" .name) }}{{ end -}}
{{- with concat $args (.Values.args | default list) }}{{ $_ := set $container "args" . }}{{ end -}}
{{- end -}}

{{- define "guestcluster.addProxy" -}}
{{- $proxy := .Values.proxy -}}
{{- if or $proxy.httpProxy $proxy.httpsProxy -}}
{{- $exempt := list "$(KUBERNETES_SERVICE_HOST)" $proxy.noProxy | compact | join "," -}}
{{- range $step := .object.spec.steps -}}
{{- range $name, $value := dict "HTTP_PROXY" $proxy.httpProxy "HTTPS_PROXY" $proxy.httpsProxy "NO_PROXY" $exempt -}}
{{- if $value }}{{ $_ := set $step "env" (append ($step.env | default list) (dict "name" $name "value" $value)) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
