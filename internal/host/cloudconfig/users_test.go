package cloudconfig

import (
	"fmt"
	"runtime"
	"testing"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/util/sets"
)

// A comparison allocates nothing, so this test shows instead that a name is looked up in the set and not in the list.
func TestManyUsersAreNotComparedInPairs(t *testing.T) {
	for name, tt := range map[string]struct {
		listed  []User
		earlier sets.Set[string]
		refused bool
	}{
		"a name in the set is refused":  {earlier: sets.New("a"), refused: true},
		"the list of users is not read": {listed: []User{{Name: "a"}}, earlier: sets.New[string]()},
	} {
		t.Run(name, func(t *testing.T) {
			var document yaml.Node
			if err := yaml.Unmarshal([]byte("name: a"), &document); err != nil {
				t.Fatal(err)
			}
			c := Config{Users: tt.listed}
			if err := c.addUser(document.Content[0], tt.earlier); (err != nil) != tt.refused {
				t.Errorf("got the error %v", err)
			}
		})
	}
}

func TestTheMemoryForUsersGrowsLinearly(t *testing.T) {
	allocatedBytes := func(users int) uint64 {
		text := []byte("#cloud-config\nusers:\n")
		for n := range users {
			text = fmt.Appendf(text, "- {name: u%d}\n", n)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if _, err := Parse(text); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if few, many := allocatedBytes(6_000), allocatedBytes(60_000); many > 20*few {
		t.Errorf("6,000 users allocate %d bytes, and 60,000 allocate %d", few, many)
	}
}
