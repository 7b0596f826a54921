package capi

import (
	"encoding/json"
	"testing"
)

// The patches are in the order of Helper.Patch in Cluster API's util/patch.
func TestMachineIsReadyAfterTheLastPatch(t *testing.T) {
	var m Machine
	for _, step := range []struct {
		patch string
		want  bool
	}{
		{`{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}`, false},
		{`{"spec": {"providerID": "guestcluster://id"}}`, false},
		{`{"status": {"nodeRef": {"name": "node"}}}`, true},
	} {
		if err := json.Unmarshal([]byte(step.patch), &m); err != nil {
			t.Fatal(err)
		}
		if got := m.Ready(); got != step.want {
			t.Errorf("after %s: Ready() = %t, want %t", step.patch, got, step.want)
		}
	}
}
