package cli

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/cli/kindconfig"
)

func TestRefusalSuggestsAPoolOnlyIfOneCanHelp(t *testing.T) {
	taken := kindconfig.Difference{Name: kindconfig.Ports, Detail: "address already in use"}
	socket := kindconfig.Difference{Name: kindconfig.Mounts, Detail: "a socket"}
	file := kindconfig.Difference{Name: kindconfig.Mounts, Detail: "a file is missing"}
	request := kindRequest{Config: &kindconfig.Config{Unsupported: kindconfig.Differences{socket}}, Remedy: "print a pool"}
	for _, c := range []struct {
		refused kindconfig.Differences
		want    bool
	}{
		{kindconfig.Differences{taken, socket}, false},
		{kindconfig.Differences{taken, socket, file}, true},
	} {
		text := request.refusal("a/b", c.refused).Error()
		if strings.Contains(text, "\nprint a pool\n") != c.want || !strings.HasSuffix(text, "\nTo use this cluster anyway, add to run: --kind-accept mounts,ports") {
			t.Errorf("%v: got\n%s", c.refused, text)
		}
	}
}

func TestRemedyAsksForAPipedConfiguration(t *testing.T) {
	for config, want := range map[string]string{
		"kind.yaml": "run: kubectl guestcluster init --from-kind kind.yaml",
		"-":         "pipe it to: kubectl guestcluster init --from-kind -",
	} {
		if got := (&kindProgram{config: config}).remedy(); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
