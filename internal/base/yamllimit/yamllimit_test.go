package yamllimit

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	kubeyaml "sigs.k8s.io/yaml"
)

func aliases(size, count int) string {
	return "a: &sesame " + strings.Repeat("s", size) + "\nb: [" + strings.Repeat("*sesame,", count) + "]\n"
}

func repeated(count int) string { return strings.Repeat("sesame: open\n", count+1) }

func wide(keys int) string {
	var text strings.Builder
	for n := range keys {
		fmt.Fprintf(&text, "sesame%d: open\n", n)
	}
	return text.String()
}

func TestCheck(t *testing.T) {
	const tagged = "%TAG !e! sesame\n---\n[!e!a a]"
	taggedInUTF16, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(tagged)
	long := strings.Repeat("s", 1<<20)
	nested := "a0: &a0 []\n"
	for n := range 40 {
		nested += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", n+1, n)
	}
	// The cause is empty for a text that is accepted.
	for name, tt := range map[string]struct{ text, cause string }{
		"nothing":                     {"", ""},
		"a few aliases and a merge":   {"a: &a {b: c}\nd: *a\ne: {<<: *a, b: f}", ""},
		"aliases at the limit":        {aliases(1<<16, 16), ""},
		"aliases over the limit":      {aliases(1<<16, 17), "aliases expand to more than 1048576 bytes"},
		"aliases in a small text":     {aliases(5000, 150), "aliases expand"},
		"a CA in thirty places":       {aliases(2000, 30), ""},
		"aliases in many documents":   {strings.Repeat(aliases(1<<16, 2)+"---\n", 9), "aliases expand"},
		"nested aliases of nothing":   {nested, "aliases expand"},
		"a cycle":                     {"&a [*a]", "aliases expand"},
		"a cycle beside a long key":   {"&a {? " + long + " : b, c: *a}", "aliases expand"},
		"repeated keys at the limit":  {repeated(maxRepeats), ""},
		"repeated keys over it":       {"\n" + repeated(maxRepeats+1), "200 times, as in the map on line 2"},
		"repeated keys in many maps":  {strings.Repeat("- {a, a}\n", maxRepeats+1), "repeats keys"},
		"repeated keys in an alias":   {"- &a {a, a, a, a}\n" + strings.Repeat("- *a\n", 70), "repeats keys"},
		"a long repeated key":         {strings.Repeat("? "+long+"\n", 2), "repeats keys"},
		"repeated items":              {strings.Repeat("- a\n", 3*maxKeys), ""},
		"keys at the limit":           {wide(maxKeys), ""},
		"keys over the limit":         {wide(maxKeys + 1), "line 1 has more than 5000 keys"},
		"separators at the limit":     {"a" + strings.Repeat(",", maxSeparators), ""},
		"two million values":          {"[" + strings.Repeat("a,", 2<<20) + "]", "250000 of the characters"},
		"a million comments":          {strings.Repeat("#\n\n", 1<<20), "250000 of the characters"},
		"a prefix for tags":           {tagged, "%TAG"},
		"a prefix for tags in UTF-16": {taggedInUTF16, "%TAG"},
		"a placeholder":               {"image: a:%TAG%", ""},
		"a syntax error":              {aliases(5000, 150) + "c: [", ""},
		"a broken later document":     {"a: &a b\nc: *a\n---\nd: [", ""},
		"depth at the limit":          {strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth), ""},
		"depth over the limit":        {strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1), "200 levels deep"},
	} {
		t.Run(name, func(t *testing.T) {
			text := []byte(tt.text)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err := Check(text)
			runtime.ReadMemStats(&after)
			if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 32 {
				t.Errorf("the check allocated %d MiB", allocated)
			}
			if errors.Is(err, ErrExceeded) != (tt.cause != "") || !strings.Contains(fmt.Sprint(err), tt.cause) {
				t.Fatalf("got %v, want %q", err, tt.cause)
			}
			if strings.Contains(fmt.Sprint(err), "sesame") {
				t.Errorf("%q quotes the text", err)
			}
		})
	}
}

func TestAliasesBeforeASyntaxErrorAreNotAccepted(t *testing.T) {
	err := Check([]byte("{a: &a b, c: *a}\n...\n@"))
	if err == nil || errors.Is(err, ErrExceeded) {
		t.Errorf("got %v, want a syntax error", err)
	}
}

// FuzzAcceptedTextStaysSmall compares Check, which uses yaml/v3, with Kubernetes' decoder, which uses yaml/v2.
func FuzzAcceptedTextStaysSmall(f *testing.F) {
	for _, seed := range []string{aliases(1000, 20), aliases(5000, 500), repeated(3), "&a [*a]", "a: &a {b: c}\nd: {<<: *a}",
		"{a: &a " + strings.Repeat("<", 2000) + ", b: [" + strings.Repeat("*a,", 500) + "]}\n...\n@", "%TAG ! a\n--- !b c"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if Check(text) != nil {
			return
		}
		const escaped = len(`\u003c`)
		expanded, _ := kubeyaml.YAMLToJSON(text)
		if len(expanded) > escaped*(maxAliasFactor+1)*(len(text)+1) {
			t.Errorf("%d bytes expand to %d", len(text), len(expanded))
		}
	})
}
