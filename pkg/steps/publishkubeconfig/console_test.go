package publishkubeconfig

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/appsroutes"
)

func TestConsoleURL(t *testing.T) {
	for name, row := range map[string]struct {
		hosted       string
		apps         bool
		broken       string
		status       int
		url, problem string
	}{
		"not exposed":            {},
		"hosted":                 {hosted: "h", url: "https://reported.test"},
		"hosted without console": {hosted: "h", broken: appsroutes.ConsolePath, status: 404},
		"hosted API fails":       {hosted: "h", broken: appsroutes.ConsolePath, status: 500, problem: "500"},
		"exposed":                {apps: true, url: "SERVER"},
		"old issuer":             {apps: true, broken: appsroutes.DiscoveryPath, status: 200, problem: "fix-up-guest"},
		"console down":           {apps: true, broken: "/", status: 503, problem: "console answers 503"},
		"login refused":          {apps: true, broken: "/oauth/authorize", status: 401, problem: "does not accept kubeadmin"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch _, password, _ := r.BasicAuth(); {
				case r.URL.Path == row.broken:
					http.Error(w, "{}", row.status)
				case password == "secret":
					http.Redirect(w, r, "/oauth/token/implicit?code=1", http.StatusFound)
				default:
					fmt.Fprintf(w, `{"issuer": "https://%s", "status": {"consoleURL": "https://reported.test"}}`, r.Host)
				}
			}))
			defer server.Close()
			g, id := &guest{client: server.Client(), base: server.URL}, &identity{password: []byte("secret\n")}
			g.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
			if address := server.Listener.Addr().String(); row.apps {
				id.apps = appsroutes.Hosts{Console: address, OAuth: address}
			}
			got, err := (&Publisher{Options: Options{HostedCluster: row.hosted}}).consoleURL(t.Context(), g, id)
			if got != strings.Replace(row.url, "SERVER", server.URL, 1) || (err != nil) != (row.problem != "") || !strings.Contains(fmt.Sprint(err), row.problem) {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}
