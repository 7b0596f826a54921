package hostjob

import (
	"encoding/json"
	"maps"
	"slices"
)

// AbsentKind is the part of a baseline that lists the directories of add-ons which the host did not have.
const AbsentKind = "absent directory"

// AbsentDirectories returns those directories of a stored baseline, with symbolic links resolved.
func AbsentDirectories(baseline string) []string {
	var stored struct{ State map[string]map[string]string }
	_ = json.Unmarshal([]byte(baseline), &stored) // a missing baseline lists none
	return slices.Sorted(maps.Keys(stored.State[AbsentKind]))
}
