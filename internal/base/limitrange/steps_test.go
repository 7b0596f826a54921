package limitrange

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestFitStepsToAPodMaximum(t *testing.T) {
	for name, tt := range map[string]struct{ maximum, steps, want string }{
		"an admitted pod is not shrunk":       {"2Gi", "[{limits: {memory: 1536Mi}}, {}]", "0/1536Mi 0/0 "},
		"an admitted pod reserves no more":    {"64Gi", "[{limits: {memory: 256Mi}}, {}]", "0/256Mi 0/0 "},
		"a limit that is added reserves none": {"64Gi", "[{}, {requests: {memory: 1Gi}}]", "1/32Gi 1Gi/32Gi "},
		"limits above the maximum fall":       {"2Gi", "[{limits: {memory: 2Gi}}, {limits: {memory: 512Mi}}]", "1Gi/1Gi 512Mi/512Mi "},
	} {
		var steps []*corev1.ResourceRequirements
		if err := yaml.UnmarshalStrict([]byte(tt.steps), &steps); err != nil {
			t.Fatal(err)
		}
		set(t, "type: Pod, max: {memory: "+tt.maximum+"}").FitSteps(steps...)
		got := ""
		for _, step := range steps {
			got += fmt.Sprintf("%s/%s ", step.Requests.Memory(), step.Limits.Memory())
		}
		if got != tt.want {
			t.Errorf("%s: requests and limits are %s, want %s", name, got, tt.want)
		}
	}
}
