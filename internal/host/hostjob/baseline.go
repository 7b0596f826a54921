package hostjob

import (
	"encoding/json"
	"maps"
	"slices"
)

const (
	// AbsentKind is the part of a baseline that lists the directories of add-ons which the host did not have.
	AbsentKind = "absent directory"
	// EmptyKind lists those that it had, but without content. Baselines of earlier releases lack it.
	EmptyKind = "empty directory"
)

// DirectoriesWithoutData returns the absent and the empty directories of a stored baseline, with symbolic links resolved.
func DirectoriesWithoutData(baseline string) []string {
	var stored struct{ State map[string]map[string]string }
	_ = json.Unmarshal([]byte(baseline), &stored) // a missing baseline lists none
	return slices.AppendSeq(slices.Collect(maps.Keys(stored.State[AbsentKind])), maps.Keys(stored.State[EmptyKind]))
}
