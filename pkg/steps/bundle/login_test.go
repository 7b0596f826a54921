package bundle

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// setLogins mounts a Secret pull-secret whose entries have the user ci and these passwords.
func (b *bench) setLogins(passwords map[string]string) {
	var entries []string
	for key, password := range passwords {
		entries = append(entries, `"`+key+`": {"username": "ci", "password": "`+password+`"}`)
	}
	dir := b.TempDir()
	b.Setenv("DOCKER_CONFIG", dir)
	b.save(filepath.Join(dir, "config.json"), `{"auths": {`+strings.Join(entries, ",")+`}}`)
}

// protect makes a host ask for a password, and returns whether it has refused the request.
func protect(w http.ResponseWriter, r *http.Request, want string) bool {
	_, password, _ := r.BasicAuth()
	if password != want {
		w.Header().Set("WWW-Authenticate", `Basic realm="files"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
	return password != want
}

func TestAFileServerGetsItsLogin(t *testing.T) {
	for name, tt := range map[string]struct {
		passwords map[string]string
		refusal   string
	}{
		"for its host":     {passwords: map[string]string{ownHost: "sesame"}},
		"for its URL":      {passwords: map[string]string{"https://" + ownHost + ":443/pub/": "sesame"}},
		"the longest path": {passwords: map[string]string{ownHost: "hunter2", ownHost + "/pub/cgw": "sesame"}},
		"a wrong password": {map[string]string{ownHost: "hunter2"}, ownHost + " refused the login in Secret pull-secret"},
		"for another port": {map[string]string{ownHost + ":8443": "sesame"}, "add a login for " + ownHost + " to Secret pull-secret"},
		"for another path": {map[string]string{ownHost + "/private": "sesame"}, "add a login for " + ownHost},
		"no password":      {map[string]string{ownHost: ""}, "add a login for " + ownHost},
		"a broken Secret":  {map[string]string{ownHost: `hunter2"`}, "Secret pull-secret: read the logins"},
	} {
		t.Run(name, func(t *testing.T) {
			b, cut := ownMirror(t), false
			b.setLogins(tt.passwords)
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				refused := protect(w, r, "sesame")
				if !refused && !cut && strings.HasSuffix(r.URL.Path, ending) {
					cut = true
					b.mirror.Cut(w, r.URL.Path, 0, 2000)
				}
				return refused
			})
			err := b.fetch()
			if tt.refusal == "" {
				wants(t, err, 0)
				return
			}
			wants(t, err, step.ExitUser, tt.refusal)
			if strings.Contains(err.Error()+b.out.String(), "hunter2") {
				t.Errorf("the password is printed: %v\n%s", err, &b.out)
			}
		})
	}
}

func TestAServerThatAnswersForbiddenGetsNoLogin(t *testing.T) {
	b := ownMirror(t)
	b.setLogins(map[string]string{ownHost: "sesame"})
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("Authorization") != "" {
			t.Errorf("the request for %s has a login", r.URL.Path)
		}
		w.WriteHeader(http.StatusForbidden)
		return true
	})
	wants(t, b.fetch(), step.ExitUser, "sent only after a 401")
}

func TestARedirectCarriesNoLogin(t *testing.T) {
	passwords := map[string]string{ownHost: "first", otherHost: "second"}
	for target, tt := range map[string]struct {
		asks string
		want []string
	}{
		"https://" + otherHost:          {"second", []string{"", "second"}},
		"https://" + otherHost + ":443": {"", []string{""}},
		"https://" + ownHost + ":8443":  {"first", []string{""}},
		"https://quay.io":               {"first", []string{""}},
		"http://" + ownHost + ":80":     {"first", nil},
	} {
		t.Run(target, func(t *testing.T) {
			b := ownMirror(t)
			b.setLogins(passwords)
			var got []string
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				if r.Host != ownHost {
					_, password, _ := r.BasicAuth()
					got = append(got, password)
					return protect(w, r, tt.asks)
				}
				if !protect(w, r, "first") {
					http.Redirect(w, r, target+r.URL.Path, http.StatusFound)
				}
				return true
			})
			file, _, err := b.download()
			admitted := slices.Contains(tt.want, tt.asks)
			if !slices.Equal(got, tt.want) || admitted != slices.Equal(file, bundletest.Default()) {
				t.Errorf("got %d bytes and %v; the target received the passwords %q, want %q", len(file), err, got, tt.want)
			}
		})
	}
}

func TestALoginDoesNotMakeAHostTrusted(t *testing.T) {
	b := ownMirror(t)
	b.setLogins(map[string]string{ownHost: "sesame"})
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Host == otherHost:
			http.Redirect(w, r, "https://"+ownHost+r.URL.Path+"?back", http.StatusFound)
		case r.URL.RawQuery == "":
			http.Redirect(w, r, "https://"+otherHost+r.URL.Path, http.StatusFound)
		default:
			return protect(w, r, "sesame")
		}
		return true
	})
	wants(t, b.fetch(), step.ExitUser, otherHost+" is not allowed")
}
