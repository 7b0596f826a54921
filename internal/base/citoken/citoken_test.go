package citoken

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

func tokenUntil(expiry int64) string {
	claims := fmt.Appendf(nil, `{"sub":"system:serviceaccount:team-a:guestcluster-ci","exp":%d}`, expiry)
	return "e30." + base64.RawURLEncoding.EncodeToString(claims) + ".signature"
}

func FuzzParse(f *testing.F) {
	f.Add("sha256~opaque", int64(1))
	f.Add(tokenUntil(-1), int64(1e9))
	f.Fuzz(func(t *testing.T, token string, expiry int64) {
		got := Parse(token)
		if got != (Claims{}) && strings.Count(token, ".") != 2 {
			t.Errorf("%q has the claims %v", token, got)
		}
		if got.Namespace() != "" && got.Subject != "system:serviceaccount:"+got.Namespace()+":"+Account {
			t.Errorf("%q is in namespace %q", got.Subject, got.Namespace())
		}
		got = Parse(tokenUntil(expiry))
		complete := got.Expiry.Unix() == expiry && got.Namespace() == "team-a"
		if expiry > 0 && !complete {
			t.Errorf("got %v, want the expiry %d", got, expiry)
		}
	})
}
