//go:build e2e && linux

package crc_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/publishkubeconfig"
)

// optIn replaces the identity with the controller's for a value of template.appsRoutes.
func (w *world) optIn(mode v1alpha1.AppsRoutes, config egress.Config) appsroutes.Hosts {
	i := &v1alpha1.ClusterInstance{}
	i.Name, i.Spec.Template.AppsRoutes = "demo", mode
	hosts, err := appsroutes.For(i, i.Hostname("apps.outer.test"))
	w.must(err)
	boot, err := os.ReadFile(w.parts.SSHPrivateKey)
	w.must(err)
	secret, err := resources.IdentitySecret(i, apiHost, &resources.CRCInputs{BootKey: boot, PullSecret: []byte(fakeguest.PullSecret), IngressHosts: hosts.Patterns()}, time.Now())
	w.must(err)
	maps.Copy(secret.Data, hosts.Data())
	maps.Copy(secret.Data, config.Data())
	secret.Data[guestcluster.KubeadminPasswordKey] = []byte(fakeguest.KubeadminPassword)
	for key, value := range secret.Data {
		w.must(os.WriteFile(filepath.Join(w.dir, key), value, 0o600))
	}
	return hosts
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// dialRoute connects as the passthrough Routes do.
func (w *world) dialRoute(ctx context.Context, network, address string) (net.Conn, error) {
	port := ":443"
	if address == apiHost+port {
		port = ":6443"
	}
	return (&net.Dialer{}).DialContext(ctx, network, w.guest.Address+port)
}

// visitor has the published kubeconfig's CA and no credentials.
type visitor struct {
	*world
	transport http.RoundTripper
}

func (w *world) publish(hosts appsroutes.Hosts) visitor {
	f := w.fixer(enough)
	w.must((&publishkubeconfig.Publisher{
		Options: publishkubeconfig.Options{
			Instance: "demo", KubeconfigSecret: f.KubeconfigSecret, IdentityDir: w.dir, APIHost: apiHost, Timeout: time.Minute,
			APIEndpointPath: filepath.Join(w.dir, "endpoint"), OCPVersionPath: filepath.Join(w.dir, "version"),
		},
		Secrets: f.Secrets, Progress: w.out, Pause: f.Pause, Dial: w.dialRoute,
	}).Run(w.Context()))
	var secret corev1.Secret
	w.api.Get(secretPath, &secret)
	if got := appsroutes.ConsoleURL(secret.Data); got != hosts.ConsoleURL() {
		w.Errorf("console URL %q, want %q", got, hosts.ConsoleURL())
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data[guestcluster.KubeconfigKey])
	w.must(err)
	trust, err := rest.TLSConfigFor(rest.AnonymousClientConfig(config))
	w.must(err)
	return visitor{w, &http.Transport{TLSClientConfig: trust, DialContext: w.dialRoute, DisableKeepAlives: true}}
}

// request is a GET, or a POST if there is a form.
func (v visitor) request(address, authorization string, form url.Values, status int) (http.Header, []byte) {
	v.Helper()
	request, err := http.NewRequestWithContext(v.Context(), http.MethodGet, address, strings.NewReader(form.Encode()))
	v.must(err)
	request.Header.Set("Authorization", authorization)
	if form != nil {
		request.Method = http.MethodPost
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := v.transport.RoundTrip(request)
	v.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != status {
		v.Fatalf("%s: %s, want %d: %s, %v", address, response.Status, status, body, err)
	}
	return response.Header, body
}

// logIn sends the requests of oc login, and uses the token.
func (v visitor) logIn() {
	var got struct {
		Issuer string
		Token  string `json:"access_token"`
	}
	_, body := v.request("https://"+apiHost+appsroutes.DiscoveryPath, "", nil, http.StatusOK)
	v.must(json.Unmarshal(body, &got))
	verifier, redirect := strings.Repeat("v", 43), got.Issuer+"/oauth/token/implicit"
	sum := sha256.Sum256([]byte(verifier))
	authorize := got.Issuer + "/oauth/authorize?client_id=openshift-challenging-client&response_type=code&code_challenge_method=S256&" +
		url.Values{"redirect_uri": {redirect}, "code_challenge": {base64.RawURLEncoding.EncodeToString(sum[:])}}.Encode()
	basic := func(password string) string {
		return "Basic " + base64.StdEncoding.EncodeToString([]byte("kubeadmin:"+password))
	}
	v.request(authorize, basic("wrong"), nil, http.StatusUnauthorized)
	header, _ := v.request(authorize, basic(fakeguest.KubeadminPassword), nil, http.StatusFound)
	location, err := url.Parse(header.Get("Location"))
	v.must(err)
	_, body = v.request(got.Issuer+"/oauth/token", "", url.Values{
		"grant_type": {"authorization_code"}, "code": location.Query()["code"], "code_verifier": {verifier}, "redirect_uri": {redirect},
	}, http.StatusOK)
	v.must(json.Unmarshal(body, &got))
	v.request("https://"+apiHost+"/api/v1/nodes", "", nil, http.StatusForbidden)
	v.request("https://"+apiHost+"/api/v1/nodes", "Bearer "+got.Token, nil, http.StatusOK)
}

func TestAllRoutesAreServedAfterOneRollOut(t *testing.T) {
	w := newWorld(t)
	hosts := w.optIn(v1alpha1.AppsRoutesAll, egress.Config{})
	w.run(w.fixer(enough), 0, "")
	w.run(w.fixer(enough), 0, "")
	v := w.publish(hosts)
	v.logIn()
	manifest, err := os.ReadFile("testdata/route.yaml")
	w.must(err)
	w.in(w.link(guestcluster.SSHPrivateKeyKey), oc+"apply -o yaml -f - <<'EOF'\n"+string(manifest)+"EOF", "host: shop-default."+hosts.Domain)
	v.request("https://shop-default."+hosts.Domain+"/version", "", nil, http.StatusOK)
	v.request("https://other."+hosts.Domain, "", nil, http.StatusServiceUnavailable)
	w.rolledOutOnce()
}

func TestTheConsoleIsServedBehindAProxy(t *testing.T) {
	w := newWorld(t)
	hosts := w.optIn(v1alpha1.AppsRoutesConsole, egress.Config{Proxy: v1alpha1.Proxy{HTTPSProxy: "http://proxy.example.com:3128"}})
	w.run(w.fixer(enough), 0, "")
	w.publish(hosts).logIn()
	w.rolledOutOnce()
}
