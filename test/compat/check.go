package compat

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Check reads the source tree of a release, and returns the function that compares another tree with it.
type Check func(released string) (Compare, error)

// Compare returns one line for each change in a source tree that may break a user of that release.
type Compare func(current string) ([]string, error)

// Checks are all checks, by subject.
var Checks = map[string]Check{
	"go":         checkGo,
	"crds":       newCheck(readCRDs, compareCRD),
	"tekton":     newCheck(readTekton, compareMembers),
	"controller": newCheck(readControllerFlags, compareMembers),
	"steps":      newCheck(readStepFlags, compareMembers),
	"plugin":     newCheck(readPluginFlags, compareMembers),
	"json":       newCheck(readPluginOutput, compareOutput),
	"bootstrap":  newCheck(readBootstrapFlags, compareMembers),
	"metrics":    newCheck(readMetrics, compareMembers),
	"make":       newCheck(readMakeTargets, compareMembers),
}

// newCheck reads named items from each tree. Each released item must still
// exist and pass compare; new items are compatible.
func newCheck[T any](read func(tree string) (map[string]T, error), compare func(old, now T) []string) Check {
	return func(released string) (Compare, error) {
		old, err := read(released)
		if err != nil {
			return nil, fmt.Errorf("read the release in %s: %w", released, err)
		}
		if len(old) == 0 {
			return nil, fmt.Errorf("nothing to compare in %s", released)
		}
		return func(current string) ([]string, error) {
			now, err := read(current)
			if err != nil {
				return nil, fmt.Errorf("read the working tree: %w", err)
			}
			return compareEach(old, now, compare), nil
		}, nil
	}
}

func compareEach[T any](old, now map[string]T, compare func(old, now T) []string) []string {
	var changes []string
	for name, item := range old {
		found := []string{"removed"}
		if successor, ok := now[name]; ok {
			found = compare(item, successor)
		}
		for _, change := range found {
			changes = append(changes, name+": "+change)
		}
	}
	slices.Sort(changes)
	return changes
}

// members are the params, flags or labels of one item, by name.
type members map[string]member

type member struct {
	Type     string
	Default  string
	Required bool
}

func compareMembers(old, now members) []string {
	changes := compareEach(old, now, func(old, now member) []string {
		found := changed("type", old.Type, now.Type)
		if !old.Required && !now.Required {
			found = append(found, changed("default", old.Default, now.Default)...)
		}
		return found
	})
	for name, m := range now {
		if m.Required && !old[name].Required {
			changes = append(changes, name+": newly required")
		}
	}
	return changes
}

func changed(what, old, now string) []string {
	if old == now {
		return nil
	}
	return []string{fmt.Sprintf("%s changed from %s to %s", what, cmp.Or(old, "none"), cmp.Or(now, "none"))}
}

// Justification explains why a reported change breaks no user.
type Justification struct {
	Change string `json:"change"`
	Reason string `json:"reason"`
}

// Unjustified returns the changes that have no reason, and the justifications
// whose change was not reported.
func Unjustified(changes []string, justifications []Justification) (open, unused []string) {
	justified := map[string]bool{}
	for _, j := range justifications {
		justified[j.Change] = strings.TrimSpace(j.Reason) != ""
	}
	open = slices.DeleteFunc(slices.Clone(changes), func(c string) bool { return justified[c] })
	unused = slices.DeleteFunc(slices.Sorted(maps.Keys(justified)), func(c string) bool { return slices.Contains(changes, c) })
	return open, unused
}
