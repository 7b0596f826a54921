package lessee

import (
	"strings"
	"testing"
)

func TestALongRequesterKeepsItsEnd(t *testing.T) {
	for name, tt := range map[string]struct{ text, want string }{
		"the limit":                   {strings.Repeat("a", 253), strings.Repeat("a", 253)},
		"the limit counts characters": {strings.Repeat("ü", 253), strings.Repeat("ü", 253)},
		"one more":                    {strings.Repeat("ü", 251) + "/7/", "..." + strings.Repeat("ü", 247) + "/7/"},
	} {
		order := Order{Pool: "p", RequestedBy: tt.text}
		got := order.Lease().Spec.RequestedBy
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
