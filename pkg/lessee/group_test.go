package lessee

import (
	"strings"
	"testing"
)

func TestGroupSize(t *testing.T) {
	ofRun := Holder{Namespace: "ci", PipelineRun: "run", PipelineRunUID: "uid"}
	for _, tt := range []struct {
		value, selector, problem string
		holder                   Holder
		want                     int32
	}{
		{holder: ofRun, value: " 2\n", want: 2},
		{holder: ofRun, value: ""},
		{holder: ofRun, value: "1", selector: "a=b"},
		{holder: ofRun, value: "0", problem: "from 1 to 256"},
		{holder: ofRun, value: "257", problem: "from 1 to 256"},
		{holder: ofRun, value: "two", problem: `group-size "two"`},
		{holder: ofRun, value: "2", selector: "a=b", problem: "must name their pools"},
		{holder: Holder{Namespace: "ci", RunUID: "uid"}, value: "2", problem: "remove group-size"},
	} {
		params := AcquireParams()
		params[ParamGroupSize], params[ParamSelector] = tt.value, tt.selector
		if tt.selector == "" {
			params[ParamPool] = "pool"
		}
		order, problem := NewOrder(tt.holder, params)
		switch {
		case tt.problem != "":
			if problem == nil || !strings.Contains(problem.Text, tt.problem) {
				t.Errorf("%+v: got %v", tt, problem)
			}
		case problem != nil || order.Lease().Spec.GroupSize != tt.want:
			t.Errorf("%+v: got %d and %v", tt, order.Lease().Spec.GroupSize, problem)
		}
	}
}
