//go:build integration && !e2e

package bootstrap

import (
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// In these files, each name starts with NAME, which the test replaces, and OCTET ends a free Service address.

const widgets = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}, parts: {type: array, items: {type: string}}}}}}}
`

const (
	origin = `uid: 11111111-2222-3333-4444-555555555555, resourceVersion: "7264", generation: 9, creationTimestamp: "2026-01-01T00:00:00Z", selfLink: /a`
	owners = `managedFields: [{manager: helm, operation: Update, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {"f:data": {}}}]`
	// repeatedEnv has a list that only client-side apply takes, and ports that a careless patch would merge.
	repeatedEnv = "env: [{name: A, value: a}, {name: A, value: '$(A):b'}], ports: [{containerPort: 53, protocol: UDP}, {containerPort: 53, protocol: TCP}]"
	rbacV1      = "rbac.authorization.k8s.io/v1"
	jsonObject  = `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "NAME"}}`
)

func named(apiVersion, kind, metadata, rest string) string {
	return "---\napiVersion: " + apiVersion + "\nkind: " + kind + "\nmetadata: {name: NAME, " + metadata + "}\n" + rest + "\n"
}

func configMap(rest string) string { return named("v1", "ConfigMap", "", rest) }

func widget(metadata, spec string) string {
	return named("example.com/v1", "Widget", metadata, "spec: "+spec)
}

func deployment(pod, container string) string {
	return named("apps/v1", "Deployment", "", "spec:\n  selector: {matchLabels: {a: b}}\n  template:\n    metadata: {labels: {a: b}}\n"+
		"    spec: {containers: [{name: a, image: a, "+container+"}], "+pod+"}")
}

func second(text string) string { return strings.ReplaceAll(text, "NAME", "NAME-2") }

func one(text string) files { return files{"a.yaml": text} }

func utf16(order unicode.Endianness, text string) string {
	encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text) // the texts are valid
	return encoded
}

// accepted has folders that kubectl applies. A file named "existing" is created beforehand, as kubeadm's objects are.
// Files named *.le.yaml and *.be.yaml are saved as UTF-16.
var accepted = map[string]files{
	"exported":                    one(named("v1", "ConfigMap", origin, "data: {colour: blue}")),
	"exported with managedFields": one(named("v1", "ConfigMap", origin+", "+owners, "data: {a: b}")),
	"exported during deletion":    one(named("v1", "ConfigMap", "deletionTimestamp: 2026-01-01T00:00:00Z, deletionGracePeriodSeconds: 0, finalizers: [example.com/a]", "")),
	"exported after apply":        one(named("v1", "ConfigMap", `annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"data":{"old":"a"}}'}`, "data: {a: b}")),
	"exported with generateName":  one(named("v1", "ConfigMap", origin+", generateName: a-", "")),
	"exported Service": one(named("v1", "Service", origin, "spec: {clusterIP: SERVICES.OCTET, clusterIPs: [SERVICES.OCTET], ipFamilies: [IPv4], ports: [{port: 80}]}\n"+
		"status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}")),
	"exported Deployment":      one(strings.Replace(deployment("", ""), "NAME, ", "NAME, "+origin, 1) + "status: {replicas: 3, conditions: [{type: A, status: 'True'}, {type: A, status: 'True'}]}"),
	"exported Namespace":       one(named("v1", "Namespace", origin, "spec: {finalizers: [kubernetes]}\nstatus: {phase: Active}")),
	"exported custom resource": one(widget(origin, "{size: 1}")),
	"exported List": one("apiVersion: v1\nkind: List\nmetadata: {resourceVersion: ''}\nitems:\n- {apiVersion: v1, kind: Secret, metadata: {name: NAME, " + origin + "}}\n- " +
		jsonObject),

	"repeated variable":    one(deployment("", repeatedEnv)),
	"repeated port":        one(deployment("", "ports: [{name: a, containerPort: 80}, {name: b, containerPort: 80}]")),
	"repeated host alias":  one(deployment("hostAliases: [{ip: 192.0.2.1, hostnames: [a]}, {ip: 192.0.2.1, hostnames: [b]}]", "")),
	"repeated pull secret": one(deployment("imagePullSecrets: [{name: a}, {name: a}]", "")),
	"repeated finalizer":   one(widget("finalizers: [example.com/a, example.com/a]", "{}")),
	"repeated key":         one(configMap("data: {a: b, a: c}\nmetadata: {name: NAME, labels: {a: b, a: c}}")),
	"repeated kind":        one(configMap("kind: ConfigMap")),
	"nameless pull secret": one(deployment("imagePullSecrets: [{}]", "")),

	"null fields":            one(named("v1", "ConfigMap", "creationTimestamp: null, labels: null, annotations: null, namespace: null", "data:")),
	"null in a pod":          one(deployment("volumes: null, securityContext: null, tolerations: ~", "env: null, resources: {limits: null}, livenessProbe: null")),
	"null variable":          one(deployment("", "env: [{name: A, value: null}]")),
	"null argument":          one(deployment("", "args: [a, null]")),
	"null pull secret":       one(deployment("imagePullSecrets: [null]", "")),
	"null volume source":     one(deployment("volumes: [{name: a, emptyDir: null}]", "")),
	"null protocol":          one(named("v1", "Service", "", "spec: {clusterIP: None, ports: [{port: 80, protocol: null, nodePort: null}]}")),
	"null unknown field":     one(configMap("unknown: null")),
	"null in a custom kind":  one(widget("", "{size: null, parts: null}")),
	"null rules and status":  one(named(rbacV1, "ClusterRole", "creationTimestamp: null", "rules: null")),
	"null document and List": one("null\n---\n{apiVersion: v1, kind: List, items: []}\n" + configMap("")),

	"typed List":      one(`{"apiVersion": "v1", "kind": "ConfigMapList", "metadata": {"resourceVersion": "9"}, "items": [{ITEMTYPE"metadata": {"name": "NAME"}, "data": {"a": "b"}}]}`),
	"JSON stream":     {"a.json": jsonObject + second(jsonObject) + "\n\n" + second(second(jsonObject))},
	"JSON with tabs":  {"a.json": strings.NewReplacer(" ", "\n\t", "}}", `}, "data": {"a": "\/ \ud83d\ude00 \u007f <&>"}}`).Replace(jsonObject)},
	"JSON, then YAML": one(jsonObject + "\n" + second(configMap(""))),
	"JSON with 1.0":   {"a.json": `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "NAME"}, "spec": {"clusterIP": "None", "ports": [{"port": 80.0}]}}`},
	"flow style":      {"a.yml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: NAME},}"},
	"BOM and CRLF":    one("\ufeff" + strings.ReplaceAll(configMap("data:\n  a: |\n    b\n    c")+second(configMap("")), "\n", "\r\n")),
	"UTF-16":          {"a.le.yaml": strings.ReplaceAll(configMap("data: {a: é😀}"), "\n", "\r\n"), "b.be.yaml": second(jsonObject)},
	"Latin-1":         one("# \xa9 2026\n" + configMap("data: {a: caf\xe9}")),
	"anchors":         one(named("v1", "ConfigMap", "labels: &common {a: b}", "data: {<<: *common, c: &text d, e: *text}")),
	"markers":         one("# top\n--- # first\n" + configMap("...") + "---\n---   \n# Source: empty\n" + second(configMap("data:\n  a: |\n    ---\n    kind: b")) + "---"),
	"scalars":         one(configMap("data: {1: a, yes: b, date: 2026-01-01, tag: !!str 5, binary: !!binary YQ==, long: " + strings.Repeat("a", 70000) + "}")),
	"numbers":         one(deployment("volumes: [{name: a, secret: {secretName: a, defaultMode: 0440}}]", "resources: {limits: {cpu: 0.5, memory: 1e9}}")),
	"binary data":     one(configMap("binaryData: {a: /w==}") + named("v1", "Secret", "", "data:\n  a: |\n    YWJj\n    ZGVm\nstringData: {b: c}")),
	"other files": {"a.yaml": configMap(""), "README.md": "# Use\n\n```\napiVersion: v1\nkind: Pod\n```\n", "LICENSE": "Terms: none: really", "install.sh": "#!/bin/sh\nexit",
		"logo.png": "\x89PNG\r\n\x1a\n\x00", "b.yaml.tmpl": "kind: {{ .Kind }}", ".gitignore": "*.bak", "empty.yaml": ""},

	"cluster-scoped with a namespace": one(named(rbacV1, "ClusterRole", "namespace: absent", "") + named("v1", "Namespace", "namespace: absent", "")),
	"cluster-scoped twice":            one(named(rbacV1, "ClusterRole", "namespace: a, labels: {a: a}", "") + named(rbacV1, "ClusterRole", "namespace: b, labels: {b: b}", "")),
	"own namespace":                   one(named("v1", "Namespace", "", "") + named("v1", "ConfigMap", "namespace: NAME", "")),
	"Pod after its ServiceAccount": one(named("v1", "ServiceAccount", "", "automountServiceAccountToken: false\nimagePullSecrets: [{name: a}]") +
		named("v1", "Pod", "", "spec: {serviceAccountName: NAME, containers: [{name: a, image: a}]}")),
	"twice the same":                 one(configMap("data: {a: b}") + configMap("data: {a: b}")),
	"twice in two files":             {"a.yaml": configMap("data: {a: b, c: d}"), "b.yaml": configMap("data: {a: e}")},
	"twice, first with a repetition": one(deployment("hostNetwork: false, priorityClassName: system-node-critical", "ports: [{containerPort: 1}, {containerPort: 1, name: b}]") + deployment("", "")),
	"twice, then with a repetition":  one(deployment("priorityClassName: system-node-critical", "") + deployment("", repeatedEnv)),
	"twice in two versions": one(named("autoscaling/v1", "HorizontalPodAutoscaler", "", "spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}") +
		named("autoscaling/v2", "HorizontalPodAutoscaler", "", "spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}")),

	"existing, changed":     {"existing": configMap("data: {Corefile: a, other: b}"), "a.yaml": configMap("data: {Corefile: c}")},
	"existing, in part":     {"existing": deployment("", "args: [a]"), "a.yaml": named("apps/v1", "Deployment", "", "spec: {replicas: 3, template: {spec: {containers: [{name: a, image: b}]}}}")},
	"existing, repetition":  {"existing": deployment("", "args: [a]"), "a.yaml": named("apps/v1", "Deployment", "", "spec: {template: {spec: {containers: [{name: a, "+repeatedEnv+"}]}}}")},
	"existing, recreated":   {"existing": deployment("", ""), "a.yaml": named("apps/v1", "Deployment", "", "spec: {strategy: {type: Recreate}}")},
	"existing, new source":  {"existing": deployment("volumes: [{name: a, configMap: {name: a}}]", ""), "a.yaml": deployment("volumes: [{name: a, emptyDir: {}}]", "")},
	"existing custom kind":  {"existing": widget("", "{size: 1, parts: [a]}"), "a.yaml": widget("", "{size: null, parts: [b]}")},
	"existing, cluster":     {"existing": named(rbacV1, "ClusterRole", "", ""), "a.yaml": named(rbacV1, "ClusterRole", "namespace: a, finalizers: [example.com/a, example.com/a]", "")},
	"existing, null fields": {"existing": deployment("nodeSelector: {a: b}", "args: [a]"), "a.yaml": deployment("nodeSelector: null", "args: null")},
	"existing, null map":    {"existing": deployment("", "livenessProbe: {exec: {command: [a]}}"), "a.yaml": deployment("", "livenessProbe: null")},
	"null map values":       one(named("v1", "ConfigMap", "labels: {a: null}", "data: {a: null}")),
}

// kept has the forms in which server-side apply keeps what kubectl removes, with that text. Existing pools can rely on it.
var kept = map[string]string{"existing, null map": "livenessProbe", "null map values": `"a": ""`}

// refusal is a file that kubectl refuses. early means that the pool is refused too, before any cluster exists.
type refusal struct {
	text, want string
	early      bool
}

var refused = map[string]refusal{
	"unknown field":       {configMap("dta: {}"), `unknown field "dta"`, false},
	"unknown custom":      {widget("", "{sise: 1}"), `unknown field "spec.sise"`, false},
	"number for a string": {deployment("", "env: [{name: A, value: 1}]"), "spec.template.spec.containers.env.value has a number; write a string, in quotes", true},
	"string for a number": {named("v1", "Service", "", "spec: {ports: [{port: '80'}]}"), "spec.ports.port has a string; write a whole number", true},
	"map for a list":      {deployment("", "env: {A: b}"), "containers.env has a map; write a list", true},
	"boolean label":       {named("v1", "ConfigMap", "labels: {a: true}", ""), "metadata.labels", true},
	"invalid label":       {named("v1", "ConfigMap", "labels: {a: b c}", ""), "metadata.labels: Invalid value", true},
	"invalid quantity":    {deployment("", "resources: {limits: {memory: 1GB}}"), "quantities", true},
	"invalid base64":      {named("v1", "Secret", "", "data: {a: '!'}"), "base64", true},
	"invalid selector":    {strings.Replace(deployment("", ""), "a: b", "a: c", 1), "does not match template", false},
	"invalid custom":      {widget("", "{size: a}"), "spec.size", false},
	"invalid CRD":         {named("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "spec: {versions: {name: v1}}"), "spec.versions has a map; write a list", false},
	"generated name":      {strings.Replace(configMap(""), "name:", "generateName:", 1), "set metadata.name", true},
	"kustomization":       {"apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization", "kubectl kustomize", true},
	"removed version":     {named("batch/v1beta1", "CronJob", "", ""), "batch/v1", true},
	"removed kind":        {named("policy/v1beta1", "PodSecurityPolicy", "", ""), "policy/v1beta1", true},
	"kind in lower case":  {named("v1", "configmap", "", ""), " in v1", true},
	"misspelled kind":     {named("apps/v1", "Deploymnet", "", ""), "check the spelling", false},
	"no CRD":              {named("example.org/v1", "Widget", "", ""), "an operator adds its CRD", true},
	"no Gateway API":      {named("gateway.networking.k8s.io/v1", "Gateway", "", ""), "an operator adds its CRD", false},
	"no namespace":        {named("v1", "ConfigMap", "namespace: absent", ""), "absent", true},
	"no ServiceAccount":   {named("v1", "Pod", "", "spec: {serviceAccountName: absent, containers: [{name: a, image: a}]}"), "no manifest creates", false},
	"no PriorityClass":    {named("v1", "Pod", "", "spec: {priorityClassName: absent, containers: [{name: a, image: a}]}"), "no manifest creates", false},
	"Pod Security":        {named("v1", "Pod", "namespace: restricted", "spec: {containers: [{name: a, image: a}]}"), "violates PodSecurity", false},
	"LimitRange":          {named("v1", "Pod", "namespace: limited", "spec: {containers: [{name: a, image: a, resources: {limits: {cpu: 2}}}]}"), "maximum cpu usage", false},
	"read-only kind":      {named("v1", "ComponentStatus", "", ""), "", false},
	"change of a type":    {object("v1", "Service", "default", "kubernetes", "spec: {ports: [{port: a}]}"), "write a whole number", true},
	"change, unknown":     {object("v1", "Service", "default", "kubernetes", "spec: {prots: []}"), `unknown field "spec.prots"`, false},
}

// poolHints maps a test case to the advice that the pool's validation gives, where that differs from the apply's advice.
var poolHints = map[string]string{"no CRD": "add its CRD"}

// surroundings are the objects that the files above rely on.
var surroundings = widgets + object("v1", "ServiceAccount", "default", "default", "") +
	"---\n{apiVersion: v1, kind: Namespace, metadata: {name: restricted, labels: {pod-security.kubernetes.io/enforce: restricted}}}\n" +
	object("v1", "ServiceAccount", "restricted", "default", "") + object("v1", "Namespace", "", "limited", "") + object("v1", "ServiceAccount", "limited", "default", "") +
	object("v1", "LimitRange", "limited", "cpu", "spec: {limits: [{type: Container, max: {cpu: 1}}]}")
