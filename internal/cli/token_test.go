package cli

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

const ciAccount = "system:serviceaccount:team-a:guestcluster-ci"

// jwt returns a token that expires so long after serverTime.
func jwt(subject string, left time.Duration) string {
	claims := fmt.Appendf(nil, `{"sub":%q,"exp":%d}`, subject, serverTime.Add(left).Unix())
	return "e30." + base64.RawURLEncoding.EncodeToString(claims) + ".signature"
}

func TestThePluginWarnsOnlyOfTheTokenOfCIKubeconfig(t *testing.T) {
	const (
		day     = 24 * time.Hour
		run     = "run --pool p --ttl 1h -- sh"
		expired = "expired at 2001-09-08T12:00:00Z; ask an administrator of the management cluster " +
			"for a new file from the plugin's command ci-kubeconfig, for namespace team-a"
		soon    = "expires at 2001-09-15T12:00:00Z, after which no run gets a cluster"
		tooSoon = "so this run may be unable to release its cluster"
	)
	dir := t.TempDir()
	tokenFile, runFile := filepath.Join(dir, "token"), filepath.Join(dir, "run.json")
	must(t, os.WriteFile(tokenFile, []byte(jwt(ciAccount, time.Hour)), 0o600))
	token := func(left time.Duration) string { return "token: " + jwt(ciAccount, left) }
	noExpiry := "token: e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"sub":"`+ciAccount+`"}`)) + ".signature"
	for name, tt := range map[string]struct {
		line, user      string
		refused, nested bool
		want            string
	}{
		"run names the expiry":             {line: run, user: token(-day), refused: true, want: expired},
		"status names it once":             {line: "status", user: token(-day), refused: true, want: expired},
		"check names it":                   {line: "check", user: token(-day), refused: true, want: expired},
		"a call inside run names it":       {line: "status", user: token(-day), refused: true, nested: true, want: expired},
		"a valid token is refused":         {line: run, user: token(day), refused: true, want: "may be revoked"},
		"more than a week is left":         {line: run, user: token(8 * day)},
		"less than a week is left":         {line: "status", user: token(6 * day), want: soon},
		"an enclosing run has warned":      {line: "status", user: token(6 * day), nested: true},
		"the wait and the ttl outlast it":  {line: run, user: token(100 * time.Minute), want: tooSoon},
		"a long lease outlasts it":         {line: "acquire --pool p --ttl 9d", user: token(8 * day), want: tooSoon},
		"another account's expires":        {line: run, user: "token: " + jwt(ciAccount+"2", time.Hour)},
		"a user of that name is refused":   {line: run, user: "token: " + jwt("team-a:guestcluster-ci", -day), refused: true},
		"an opaque token is refused":       {line: run, user: "token: sha256~opaque", refused: true},
		"a token of a Secret is refused":   {line: run, user: noExpiry, refused: true},
		"a token in a file can be rotated": {line: run, user: "tokenFile: " + tokenFile},
	} {
		t.Run(name, func(t *testing.T) {
			var tried atomic.Bool
			useSkewedServer(t, tt.user, func(w http.ResponseWriter, r *http.Request) {
				tried.Store(true)
				if tt.refused {
					w.WriteHeader(http.StatusUnauthorized)
					return
				}
				http.NotFound(w, r)
			})
			if tt.nested {
				enclosing := cmdutil.RunFile{Private: os.Getenv("KUBECONFIG"), Kubeconfigs: []string{os.Getenv("KUBECONFIG")}}
				must(t, enclosing.Write(runFile))
				t.Setenv(cmdutil.RunFileVariable, runFile)
			}
			_, got := runPlugin(t, tt.line)
			warnings := strings.Count(got, "warning: the token")
			if warnings != min(len(tt.want), 1) || !strings.Contains(got, tt.want) {
				t.Errorf("got %d warnings, want %q in:\n%s", warnings, tt.want, got)
			}
			if !tried.Load() {
				t.Errorf("the plugin has not tried the token:\n%s", got)
			}
		})
	}
}

// The API server returns the request with the duration that it has granted.
func TestCIKubeconfigSaysWhatToDoAboutAShortenedToken(t *testing.T) {
	useSkewedServer(t, "", byLastElement(map[string]string{
		"v1alpha1":      `{"resources":[{"name":"clusterleases"}]}`,
		"clusterleases": `{"items":[]}`,
		"token":         `{"spec":{"expirationSeconds":86400},"status":{"token":"t","expirationTimestamp":"2001-09-10T12:00:00Z"}}`,
	}))
	for duration, shortened := range map[string]bool{"1d": false, "30d": true} {
		code, got := runPlugin(t, "ci-kubeconfig --duration "+duration+" --file "+filepath.Join(t.TempDir(), "ci"))
		if code != 0 || strings.Contains(got, "other-ci.md#on-eks-and-gke") != shortened {
			t.Errorf("%s: exit status %d:\n%s", duration, code, got)
		}
	}
}
