package leasereason

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// test/deps checks that the reference has every reason of the API.
func TestEveryReasonOfLeasesHasARow(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference/reasons.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Leases\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (True|False|Unknown)").FindAllStringSubmatch(section, -1)
	if len(rows) == 0 {
		t.Fatal("the reference has no reasons of leases")
	}
	for _, row := range rows {
		reason, status := v1alpha1.Reason(row[1]), row[2]
		_, known := traits[reason]
		if !known {
			t.Errorf("reason %s has no row", reason)
		}
		if status == "False" && !Ending.Includes(reason) {
			t.Errorf("reason %s ends a lease, but lacks the trait Ending", reason)
		}
	}
}
