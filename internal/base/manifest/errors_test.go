package manifest

import (
	"encoding/json"
	"reflect"
	"testing"
)

var messages = map[string]string{
	`cannot restore slice from map`: "a field has a value of the wrong type; write a list",
	`Pod in version "v1" cannot be handled as a Pod: json: cannot unmarshal bool into Go struct field EnvVar.spec.containers.env.value of type string`: "spec.containers.env.value has a boolean; write a string, in quotes",
	`json: cannot unmarshal number 1.5 into Go struct field Probe.spec.probe.ProbeHandler.port of type int32`:                                          "spec.probe.port has a number; write a whole number in the field's range, without quotes",
	`json: cannot unmarshal array into Go value of type v1.PodSpec`:                                                                                    "a field has a list; write the form that the field's reference gives",
	` "" is invalid: patch: Invalid value: "{\"data\":{\"a\":\"secret\"}}": strict decoding error: unknown field "dta"`:                                `unknown field "dta"`,
	`[spec.selector: Invalid value: v1.LabelSelector{MatchLabels:map[string]string{"a":"}:"}}: field is immutable, a: Invalid value: []string(nil)]`:   "[spec.selector: Invalid value: field is immutable, a: Invalid value]",
	`spec.template.metadata.labels: Invalid value: map[string]string(nil): no match`:                                                                   "spec.template.metadata.labels: Invalid value: no match",
	`spec.ports[0].port: Invalid value: 0: must be between 1 and 65535`:                                                                                `spec.ports[0].port: Invalid value: 0: must be between 1 and 65535`,
	"spec: Forbidden: pod updates may not change fields\n  core.PodSpec{":                                                                              "spec: Forbidden: pod updates may not change fields",
	`error: error unmarshaling configuration schema.GroupVersionKind{Group:"kubelet.config.k8s.io", Version:"v1beta1", Kind:"KubeletConfiguration"}: ` +
		`strict decoding error: unknown field "maxPod"`: `error: KubeletConfiguration: unknown field "maxPod"`,
}

// From Go 1.27, the decoder reports a field as the user has spelled it, with map keys and list indices.
func TestAPathHasTheNamesThatTheUserWrote(t *testing.T) {
	for field, path := range map[string]string{
		"apiServer.ControlPlaneComponent.ExtraArgs":  "apiServer.ExtraArgs",
		"apiServer.ExtraArgs.0.name":                 "apiServer.ExtraArgs.0.name",
		"metadata.labels.app.kubernetes.io~1version": "metadata.labels.app.kubernetes.io/version",
	} {
		got := Explain(&json.UnmarshalTypeError{Field: field, Value: "number", Type: reflect.TypeFor[string]()}).Error()
		want := path + " has a number; write a string, in quotes"
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPlainMessages(t *testing.T) {
	for message, want := range messages {
		if got := Plain(message); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", message, got, want)
		}
	}
}

func TestPlainKeepsTheCauseOfADenial(t *testing.T) {
	const denied = `admission webhook "policy.example.com" denied the request:`
	got := Plain(denied + " \n\nPod web was blocked\n\nrequire-labels:\n  team: the label is missing\n")
	if want := denied + " Pod web was blocked require-labels: team: the label is missing"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func FuzzPlain(f *testing.F) {
	for message := range messages {
		f.Add(message)
	}
	f.Fuzz(func(t *testing.T, message string) {
		if got := Plain(message); goValue.MatchString(got) {
			t.Errorf("got %s", got)
		}
	})
}
