package publishkubeconfig

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"opdev.io/guestcluster/internal/base/appsroutes"
)

// consoleURL returns the address of the web console, or "" if none is exposed.
func (p *Publisher) consoleURL(ctx context.Context, g *guest, id *identity) (string, error) {
	switch {
	case p.HostedCluster != "":
		var console appsroutes.Console
		if err := g.get(ctx, appsroutes.ConsolePath, &console); err != nil && !errors.Is(err, errNotServed) {
			return "", err
		}
		return console.Status.ConsoleURL, nil
	case id.apps.Enabled():
		if err := g.checkApps(ctx, id); err != nil {
			return "", fmt.Errorf("template.appsRoutes: %w; check the instance's Routes, and that DNS resolves %s to the router", err, strings.Join(id.apps.Patterns(), " and "))
		}
		return id.apps.ConsoleURL(), nil
	}
	return "", nil
}

// checkApps opens the console and logs in through the outer Routes, trusting only the kubeconfig's CA.
func (g *guest) checkApps(ctx context.Context, id *identity) error {
	var discovery appsroutes.Discovery
	if err := g.get(ctx, appsroutes.DiscoveryPath, &discovery); err != nil {
		return err
	}
	if discovery.Issuer != id.apps.Issuer() {
		return fmt.Errorf("the API names the OAuth server %.300q, which fix-up-guest should have changed", discovery.Issuer)
	}
	// A client certificate would authenticate instead of the password.
	client, transport := *g.client, g.client.Transport.(*http.Transport).Clone()
	client.Transport, transport.TLSClientConfig.Certificates = transport, nil
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, id.apps.ConsoleURL(), nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the console answers %s", response.Status)
	}
	return checkLogin(ctx, &client, id)
}

// checkLogin follows oc login up to the authorization code, so no token is left behind.
func checkLogin(ctx context.Context, client *http.Client, id *identity) error {
	challenge := sha256.Sum256([]byte(rand.Text()))
	query := url.Values{
		"client_id": {"openshift-challenging-client"}, "response_type": {"code"}, "redirect_uri": {id.apps.Issuer() + "/oauth/token/implicit"},
		"code_challenge_method": {"S256"}, "code_challenge": {base64.RawURLEncoding.EncodeToString(challenge[:])},
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, id.apps.Issuer()+"/oauth/authorize?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	request.Header.Set("X-CSRF-Token", "1")
	request.SetBasicAuth("kubeadmin", strings.TrimSpace(string(id.password)))
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("log in at %s: %w", id.apps.Issuer(), errors.Unwrap(err)) // without the query
	}
	defer response.Body.Close()
	if location, err := response.Location(); err != nil || !location.Query().Has("code") {
		return fmt.Errorf("the OAuth server does not accept kubeadmin: %s", response.Status)
	}
	return nil
}
