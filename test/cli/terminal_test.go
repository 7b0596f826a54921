//go:build integration && linux

package cli

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// controls has an escape sequence, C0, C1 and bidi controls, and a tag character.
const controls = "A\x1b]0;title\a\b\u009b\u0085\u202e\U000e0041Z"

func (p *process) printedOnlyText() *process {
	p.w.t.Helper()
	if strings.ContainsFunc(p.output(), func(r rune) bool { return r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Cf) }) {
		p.w.t.Errorf("%s printed a control character: %q", p, p.output())
	}
	return p
}

func TestTextFromTheClusterStaysText(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	acquire := w.plugin("acquire --pool p --name dev").start()
	lease := broker.Await(t, w.leases, "dev", func(_ *v1alpha1.ClusterLease, found bool) string { return unless(found, "no lease") })
	lease.MarkWaiting(v1alpha1.ReasonWaitingForCapacity, controls+" failed", 1, metav1.Now())
	lease, err := w.leases.UpdateStatus(t.Context(), lease, metav1.UpdateOptions{})
	w.must(err)
	acquire.prints("Z failed")
	lease.MarkClaiming(v1alpha1.ObjectReference{Namespace: w.namespace, Name: "p-0", UID: "uid"}, metav1.Now())
	lease.MarkBound(v1alpha1.BoundFacts{Secret: "dev-access", OCPVersion: controls, APIEndpoint: "https://guest.test"}, metav1.Now())
	_, err = w.leases.UpdateStatus(t.Context(), lease, metav1.UpdateOptions{})
	w.must(err)
	acquire.exits(0, "Bound to").printedOnlyText()

	for _, command := range []string{"status", "status -o json", "describe dev", "describe dev -o yaml"} {
		w.run(command, 0).printedOnlyText()
	}
	for _, format := range []string{"json", "yaml"} {
		out := []byte(w.run("extend dev --by 1h -o "+format, 0).printedOnlyText().stdout.String())
		var got v1alpha1.ClusterLease
		if format == "json" {
			w.must(json.Unmarshal(out, &got))
		} else {
			w.must(yaml.Unmarshal(out, &got))
		}
		if got.Status.OCPVersion != controls {
			t.Errorf("%s has the version %q, want %q", format, got.Status.OCPVersion, controls)
		}
	}

	w.inject(func(out http.ResponseWriter, _ *http.Request, _ http.Handler) {
		http.Error(out, controls, http.StatusBadRequest)
	})
	for _, command := range []string{"kubeconfig dev", "diagnostics dev", "extend dev --by 1h", "release dev", "acquire --pool p"} {
		w.run(command, 1).printedOnlyText()
	}
}

func TestOutputOfTheCommandIsNotFiltered(t *testing.T) {
	w := working(t)
	if got := w.run(`run --pool p -- printf '\033[1mbold\r'`, 0).stdout.String(); got != "\x1b[1mbold\r" {
		t.Errorf("stdout is %q", got)
	}
}
