package hostsoftware

import (
	"testing"

	"k8s.io/client-go/util/cert"
)

func FuzzAcceptedFilesStayValid(f *testing.F) {
	bundle, _, err := cert.GenerateSelfSignedCertKey("example.com", nil, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(bundle))
	f.Add("[plugins.'io.containerd.cri.v1.runtime']\nrestrict_oom_score_adj = true")
	f.Fuzz(func(t *testing.T, text string) {
		for _, parse := range []func(string) (string, error){certificates, dropIn} {
			if once, err := parse(text); err == nil {
				if twice, err := parse(once); err != nil || twice != once {
					t.Errorf("%q became %q: %v", once, twice, err)
				}
			}
		}
	})
}
