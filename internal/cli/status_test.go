package cli

import "testing"

func TestScreenFrameFitsTheTerminal(t *testing.T) {
	got := screenFrame("a very long line\n2\n3\n4\n5\nlast\n", 10, 5)
	if want := "\x1b[Ha very...\x1b[K\n2\x1b[K\n...\x1b[K\nlast\x1b[K\n\x1b[J"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
