package catalog

import "testing"

func TestPullSecretsTakeOneValidNameEach(t *testing.T) {
	var secrets PullSecrets
	for _, name := range []string{"a", "b.c", "a"} {
		if err := secrets.Set(name); err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
	for _, name := range []string{"", "a,b", "namespace/a", "A"} {
		if secrets.Set(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
	if got := secrets.String(); got != "a,b.c" {
		t.Errorf("got %q, want a,b.c", got)
	}
}
