package cordon

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestMovable(t *testing.T) {
	const (
		basicPod  = "spec: {containers: [{resources: {requests: {memory: 2Gi}}}]}"
		basicNode = "status: {allocatable: {memory: 4Gi}, conditions: [{type: Ready, status: 'True'}]}"
		tainted   = "spec: {taints: [{key: ci, effect: NoSchedule}]}"
		selecting = "spec: {nodeSelector: {pool: ci}}"
		affinity  = "spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
			"{nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}}}}"
	)
	for name, row := range map[string]struct {
		pod, node string
		want      bool
	}{
		"another machine":               {want: true},
		"it is cordoned too":            {node: "spec: {unschedulable: true}"},
		"it is not Ready":               {node: "status: {conditions: [{type: Ready, status: Unknown}]}"},
		"it is too small":               {node: "status: {allocatable: {memory: 1Gi}}"},
		"it has no KVM":                 {pod: "spec: {containers: [{resources: {requests: {devices.kubevirt.io/kvm: 1}}}]}"},
		"it is tainted":                 {node: tainted},
		"its taint is tolerated":        {node: tainted, pod: "spec: {tolerations: [{key: ci, operator: Exists}]}", want: true},
		"its taint is a preference":     {node: "spec: {taints: [{key: ci, effect: PreferNoSchedule}]}", want: true},
		"it is not selected":            {pod: selecting},
		"it is selected":                {pod: selecting, node: "metadata: {labels: {pool: ci}}", want: true},
		"the affinity excludes it":      {pod: affinity},
		"the pod tolerates every taint": {pod: "spec: {tolerations: [{operator: Exists}]}"},
	} {
		var pod corev1.Pod
		var node corev1.Node
		err := errors.Join(yaml.Unmarshal([]byte(basicPod), &pod), yaml.Unmarshal([]byte(row.pod), &pod),
			yaml.Unmarshal([]byte(basicNode), &node), yaml.Unmarshal([]byte(row.node), &node))
		got := movable(&pod, []corev1.Node{node})
		if err != nil || got != row.want {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}
