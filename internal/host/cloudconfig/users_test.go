package cloudconfig

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestManyUsersAreNotComparedInPairs(t *testing.T) {
	var text strings.Builder
	text.WriteString("#cloud-config\nusers:\n")
	for n := range 60_000 {
		fmt.Fprintf(&text, "- {name: u%d}\n", n)
	}
	began := time.Now()
	if _, err := Parse([]byte(text.String())); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("took %s", took)
	}
}
