package hostsoftware

import "testing"

func FuzzAcceptedFilesStayValid(f *testing.F) {
	f.Add("[plugins.'io.containerd.cri.v1.runtime']\nrestrict_oom_score_adj = true")
	f.Fuzz(func(t *testing.T, text string) {
		if once, err := dropIn(text); err == nil {
			if twice, err := dropIn(once); err != nil || twice != once {
				t.Errorf("%q became %q: %v", once, twice, err)
			}
		}
	})
}
