package broker

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/test/internal/server"
)

func TestTheAuditorKnowsTheCausesOfTheManual(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(server.Root(), "docs", "reference", "lifecycle.md"))
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, row := range regexp.MustCompile(`(?m)^\| \*\*(.+?)\*\* \|`).FindAllSubmatch(page, -1) {
		listed = append(listed, string(row[1]))
	}
	audited := []string{keepingEnded, hostReleased, hostRecovered}
	for _, cause := range clusterCauses {
		audited = append(audited, cause.name)
	}
	slices.Sort(listed)
	slices.Sort(audited)
	diff := cmp.Diff(listed, audited)
	if diff != "" {
		t.Errorf("causes (-listed +audited):\n%s", diff)
	}
}
