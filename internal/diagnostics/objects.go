package diagnostics

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/redact"
)

// item is an object without the fields that are not saved.
type item struct {
	namespace string
	// order sorts the rows of a table.
	order int64
	json  []byte
}

func trimMetadata(meta *metav1.ObjectMeta) {
	meta.ManagedFields = nil
	// The annotation repeats the spec, with its environment variables.
	delete(meta.Annotations, corev1.LastAppliedConfigAnnotation)
}

func decodeObject(raw []byte) (item, error) {
	var object struct {
		metav1.PartialObjectMetadata
		Spec   json.RawMessage `json:"spec,omitempty"`
		Status json.RawMessage `json:"status,omitempty"`
	}
	if err := json.Unmarshal(raw, &object); err != nil {
		return item{}, err
	}
	trimMetadata(&object.ObjectMeta)
	data, err := json.Marshal(object)
	return item{json: data}, err
}

func decodeEvent(raw []byte) (item, error) {
	var event corev1.Event
	if err := json.Unmarshal(raw, &event); err != nil {
		return item{}, err
	}
	trimMetadata(&event.ObjectMeta)
	last := max(event.LastTimestamp.Unix(), event.EventTime.Unix())
	if event.Series != nil {
		last = event.Series.LastObservedTime.Unix()
	}
	data, err := json.Marshal(event)
	return item{namespace: event.Namespace, order: last, json: data}, err
}

// decodePod also records which logs the pod has.
func (c *collector) decodePod(raw []byte) (item, error) {
	var pod corev1.Pod
	if err := json.Unmarshal(raw, &pod); err != nil {
		return item{}, err
	}
	c.logs = append(c.logs, logsOf(&pod)...)
	trimMetadata(&pod.ObjectMeta)
	for _, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		redactContainer(container)
	}
	for _, container := range pod.Spec.EphemeralContainers {
		redactContainer(corev1.Container(container.EphemeralContainerCommon))
	}
	data, err := json.Marshal(pod)
	return item{namespace: pod.Namespace, json: data}, err
}

var credentialFlag = regexp.MustCompile(`(?i)^-[\w.-]*(password|token|secret|key)$`)

// redactContainer removes values that are stored apart from their names, which
// redact.Text cannot recognize. It changes the container's slices in place.
func redactContainer(c corev1.Container) {
	for i := range c.Env {
		if c.Env[i].Value != "" {
			c.Env[i].Value = redact.Mark
		}
	}
	redactArgs(c.Command, c.Args)
	for _, probe := range []*corev1.Probe{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe} {
		if probe != nil {
			redactHandler(probe.Exec, probe.HTTPGet)
		}
	}
	if c.Lifecycle == nil {
		return
	}
	for _, hook := range []*corev1.LifecycleHandler{c.Lifecycle.PostStart, c.Lifecycle.PreStop} {
		if hook != nil {
			redactHandler(hook.Exec, hook.HTTPGet)
		}
	}
}

func redactHandler(exec *corev1.ExecAction, get *corev1.HTTPGetAction) {
	if exec != nil {
		redactArgs(exec.Command)
	}
	if get != nil {
		for i := range get.HTTPHeaders {
			get.HTTPHeaders[i].Value = redact.Mark
		}
	}
}

// redactArgs treats its arguments as one command line.
func redactArgs(parts ...[]string) {
	previous := ""
	for _, args := range parts {
		for i, arg := range args {
			switch flag, _, joined := strings.Cut(arg, "="); {
			case credentialFlag.MatchString(previous):
				args[i] = redact.Mark
			case joined && credentialFlag.MatchString(flag):
				args[i] = flag + "=" + redact.Mark
			}
			previous = arg
		}
	}
}

// jsonString matches a string of compact JSON, with the colon if it is a key.
var jsonString = regexp.MustCompile(`"([^"\\]|\\.)*":?`)

// redactedYAML redacts each value separately, so that the document stays valid.
func redactedYAML(compact []byte) ([]byte, error) {
	document, err := yaml.JSONToYAML(jsonString.ReplaceAllFunc(compact, func(quoted []byte) []byte {
		var text string
		if quoted[len(quoted)-1] == ':' || json.Unmarshal(quoted, &text) != nil {
			return quoted
		}
		// Unlike JSON, YAML allows no unescaped control characters above U+001F.
		return strconv.AppendQuote(nil, redact.Text(text))
	}))
	return append([]byte("---\n"), document...), err
}
