package broker_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"
)

// selectedScenarios returns all scenarios, or those of the part that hack/faults.sh asks for.
func selectedScenarios(t *testing.T) []scenario {
	selected, err := part(cmp.Or(os.Getenv("FAULTS_PART"), "1/1"))
	if err != nil {
		t.Fatal(err)
	}
	return selected
}

// part deals the scenarios out in turn, because neighbours have similar sizes.
func part(text string) (selected []scenario, _ error) {
	var number, count int
	scenarios := scenarios()
	if _, err := fmt.Sscanf(text+"\n", "%d/%d\n", &number, &count); err != nil || number < 1 || number > count || count > len(scenarios) {
		return nil, fmt.Errorf("FAULTS_PART is %q: use a number and a count of at most %d, such as 2/3", text, len(scenarios))
	}
	for n := number - 1; n < len(scenarios); n += count {
		selected = append(selected, scenarios[n])
	}
	return selected, nil
}

func TestPartsHaveEachScenarioOnce(t *testing.T) {
	scenarios := scenarios()
	for count := 1; count <= len(scenarios); count++ {
		seen := map[string]int{}
		for number := 1; number <= count; number++ {
			selected, _ := part(fmt.Sprintf("%d/%d", number, count))
			for _, s := range selected {
				seen[s.name]++
			}
		}
		if slices.ContainsFunc(scenarios, func(s scenario) bool { return seen[s.name] != 1 }) {
			t.Errorf("%d parts have %v", count, seen)
		}
	}
	for _, text := range []string{"1", "0/2", "3/2", "1/0", "1/2x", "1/1000"} {
		if _, err := part(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
