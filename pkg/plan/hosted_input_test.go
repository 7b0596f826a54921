package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestHostedNamespaceProblem(t *testing.T) {
	if problem := HostedNamespaceProblem(strings.Repeat("n", 37)); problem != "" {
		t.Errorf("37 characters are refused: %s", problem)
	}
	if problem := HostedNamespaceProblem(strings.Repeat("n", 38)); !strings.Contains(problem, "at most 37") {
		t.Errorf("38 characters: %q", problem)
	}
}

func TestImageContentSources(t *testing.T) {
	many := func(n int) (set []ImageMirrors) {
		for i := range n {
			set = append(set, ImageMirrors{Source: fmt.Sprint("quay.io/", i), Mirrors: []string{"m"}})
		}
		return set
	}
	digest := func(m ...ImageMirrors) MirrorSet { return MirrorSet{"ImageDigestMirrorSet", "a", m} }
	policy := func(m ...ImageMirrors) MirrorSet { return MirrorSet{"ImageContentSourcePolicy", "a", m} }
	tests := map[string]struct {
		sets []MirrorSet
		want string
		lost []string
		err  string
	}{
		"one set": {sets: []MirrorSet{digest(ImageMirrors{Source: "quay.io/x", Mirrors: []string{"m/x", "n/x"}})},
			want: `[{"source":"quay.io/x","mirrors":["m/x","n/x"]}]`},
		"one of each, with a source in both": {sets: []MirrorSet{
			digest(ImageMirrors{Source: "quay.io/x", Mirrors: []string{"m/x"}}),
			policy(ImageMirrors{Source: "quay.io/y", Mirrors: []string{"m/y"}}, ImageMirrors{Source: "quay.io/x", Mirrors: []string{"m/x", "n/x"}})},
			want: `[{"source":"quay.io/x","mirrors":["m/x","n/x"]},{"source":"quay.io/y","mirrors":["m/y"]}]`},
		"NeverContactSource is lost": {sets: []MirrorSet{digest(ImageMirrors{Source: "quay.io/x", Mirrors: []string{"m"}, Policy: "NeverContactSource"}, ImageMirrors{Source: "quay.io/y", Policy: "AllowContactingSource"})},
			want: `[{"source":"quay.io/x","mirrors":["m"]},{"source":"quay.io/y"}]`, lost: []string{"quay.io/x"}},
		"no source":       {sets: []MirrorSet{digest(ImageMirrors{Mirrors: []string{"m"}})}, err: "ImageDigestMirrorSet a has an entry without a source"},
		"256 sources":     {sets: []MirrorSet{digest(many(200)...), policy(append(many(56), many(256)[200:]...)...)}, err: "list 256 sources, but a HostedCluster accepts at most 255"},
		"nothing in them": {sets: []MirrorSet{digest()}, want: "null"},
	}
	for sentence, tt := range tests {
		t.Run(sentence, func(t *testing.T) {
			got, lost, err := ImageContentSources(tt.sets)
			if tt.err != "" {
				if err == nil || !strings.Contains(err.Error(), tt.err) {
					t.Fatalf("error is %v, want one with %q", err, tt.err)
				}
				return
			}
			if err != nil || string(got) != tt.want || !slices.Equal(lost, tt.lost) {
				t.Errorf("got %s, lost %v, error %v; want %s, lost %v", got, lost, err, tt.want, tt.lost)
			}
		})
	}
	if _, _, err := ImageContentSources([]MirrorSet{digest(many(255)...)}); err != nil {
		t.Errorf("255 sources are refused: %v", err)
	}
}
