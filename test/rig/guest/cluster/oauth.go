package cluster

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/crypto/bcrypt"
)

// Upstream: openshift/cluster-authentication-operator, getOAuthMetadata.
func oauthMetadata(host string) string {
	return fmt.Sprintf(`{"issuer": "https://%[1]s", "authorization_endpoint": "https://%[1]s/oauth/authorize",
"token_endpoint": "https://%[1]s/oauth/token", "code_challenge_methods_supported": ["S256"]}`, host)
}

// grant is an authorization code with its PKCE challenge.
type grant struct{ code, challenge string }

// serveOAuth is the server's side of the challenge flow.
// Upstream: openshift/library-go, pkg/oauth/tokenrequest/request_token.go.
func (c *Cluster) serveOAuth(w http.ResponseWriter, r *http.Request, issuer string) {
	switch {
	case r.URL.Path != "/oauth/authorize" && r.URL.Path != "/oauth/token":
		http.Error(w, "forbidden", http.StatusForbidden)
	case r.FormValue("redirect_uri") != issuer+"/oauth/token/implicit":
		http.Error(w, `{"error": "invalid_request"}`, http.StatusBadRequest)
	case r.URL.Path == "/oauth/token":
		c.issueToken(w, r)
	case r.FormValue("client_id") != "openshift-challenging-client" || r.FormValue("response_type") != "code":
		http.Error(w, `{"error": "unauthorized_client"}`, http.StatusBadRequest)
	default:
		c.authorize(w, r)
	}
}

func (c *Cluster) authorize(w http.ResponseWriter, r *http.Request) {
	file, err := c.secretValue(r.Context(), "openshift-authentication", loginCopy, "htpasswd")
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	user, password, _ := r.BasicAuth()
	for line := range strings.FieldsSeq(string(file)) {
		if hash, ok := strings.CutPrefix(line, user+":"); ok && bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil {
			g := grant{rand.Text(), r.FormValue("code_challenge")}
			c.grants.Store(g, user)
			http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+url.Values{"code": {g.code}, "state": {r.FormValue("state")}}.Encode(), http.StatusFound)
			return
		}
	}
	if r.Header.Get("X-CSRF-Token") != "" {
		w.Header().Set("WWW-Authenticate", `Basic realm="openshift"`)
	}
	w.WriteHeader(http.StatusUnauthorized)
}

func (c *Cluster) issueToken(w http.ResponseWriter, r *http.Request) {
	sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	user, ok := c.grants.LoadAndDelete(grant{r.FormValue("code"), base64.RawURLEncoding.EncodeToString(sum[:])})
	if !ok {
		http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
		return
	}
	token := "sha256~" + rand.Text()
	c.tokens.Store(token, user)
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"access_token": %q, "token_type": "Bearer", "expires_in": 31536000}`, token)
}
