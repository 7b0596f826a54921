package poolselector

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var texts = []struct{ text, want, problem string }{
	{text: "tier=small", want: "tier=small"},
	{text: " zone in (b, a), tier == small ", want: "tier=small,zone in (a,b)"},
	{text: "tier in (small)", want: "tier=small"},
	{text: "tier!=small,!gpu,ssd", want: "!gpu,ssd,tier notin (small)"},
	{text: "tier=a,tier=b", want: "tier in (b),tier=a"},
	{text: "tier=", want: "tier="},
	{text: "", problem: "not a label selector"},
	{text: " ", problem: "not a label selector"},
	{text: "tier: small", problem: "such as tier=small"},
	{text: "tier=$(params.tier)", problem: "not a label selector"},
	{text: "size>2", problem: "list the values"},
	{text: strings.Repeat("a,", 16) + "a", problem: "at most 16"},
	{text: "a in (" + strings.Join(strings.Split("abcdefghijklmnopqrstuvwxyz0123456", ""), ",") + ")", problem: "at most 32"},
}

func TestParse(t *testing.T) {
	for _, tt := range texts {
		s, err := Parse(tt.text)
		switch {
		case tt.problem != "" && (err == nil || !strings.Contains(err.Error(), tt.problem)):
			t.Errorf("%q: error %v, want %q", tt.text, err, tt.problem)
		case tt.problem == "" && err != nil:
			t.Errorf("%q: %v", tt.text, err)
		case tt.problem == "" && String(s) != tt.want:
			t.Errorf("%q is %q, want %q", tt.text, String(s), tt.want)
		}
	}
}

func TestStringOfWhatOnlyAManifestCanSay(t *testing.T) {
	invalid := &v1alpha1.PoolSelector{MatchLabels: map[string]v1alpha1.LabelValue{"a\x1b[2J": "b"}}
	if all, bad := String(&v1alpha1.PoolSelector{}), String(invalid); all != "<all>" || bad != "<invalid>" {
		t.Errorf("got %q and %q", all, bad)
	}
}

// A parsed selector, and its text, match what kubectl's would.
func FuzzParse(f *testing.F) {
	for _, tt := range texts {
		f.Add(tt.text, "tier", "small")
	}
	f.Fuzz(func(t *testing.T, text, key, value string) {
		s, err := Parse(text)
		if err != nil {
			return
		}
		ours, err := Compile(s)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{text, String(s)} {
			theirs, err := labels.Parse(text)
			if set := (labels.Set{key: value}); err != nil || ours.Matches(set) != theirs.Matches(set) {
				t.Fatalf("%q differs from %q for %v: %v", ours, text, set, err)
			}
		}
	})
}
