package fixupguest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	configv1 "github.com/openshift/api/config/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/topology"
)

const (
	ingressConfigs    = "/apis/" + configAPI + "/ingresses"
	authentications   = "/apis/" + configAPI + "/authentications"
	managedMetadata   = "/api/v1/namespaces/openshift-config-managed/configmaps/oauth-openshift"
	earlyMetadataName = "guestcluster-oauth-metadata"
)

type appsSpec struct {
	AppsDomain      string                        `json:"appsDomain,omitempty"`
	ComponentRoutes []configv1.ComponentRouteSpec `json:"componentRoutes"`
}

type authenticationSpec struct {
	OAuthMetadata configv1.ConfigMapNameReference `json:"oauthMetadata"`
}

// setAppsHosts moves the console, the OAuth server and new Routes to their external hosts.
func (f *fixup) setAppsHosts(ctx context.Context) error {
	apps := f.id.apps
	if !apps.Enabled() {
		return nil
	}
	// A host outside the ingress domain needs its own Secret, whatever the default certificate covers.
	if err := f.setTLSSecret(ctx, configSecrets, ingressSecret, f.id.ingressChain, f.id.ingressKey); err != nil {
		return err
	}
	seen, err := get[withSpec[appsSpec]](ctx, f, ingressConfigs+"/cluster")
	if err != nil {
		return err
	}
	spec, secret := seen.Spec, configv1.SecretNameReference{Name: ingressSecret}
	if apps.Domain != "" {
		spec.AppsDomain = apps.Domain
	}
	for _, route := range []configv1.ComponentRouteSpec{
		{Namespace: "openshift-console", Name: "console", Hostname: configv1.Hostname(apps.Console), ServingCertKeyPairSecret: secret},
		{Namespace: "openshift-authentication", Name: "oauth-openshift", Hostname: configv1.Hostname(apps.OAuth), ServingCertKeyPairSecret: secret},
	} {
		same := func(r configv1.ComponentRouteSpec) bool {
			return r.Namespace == route.Namespace && r.Name == route.Name
		}
		spec.ComponentRoutes = append(slices.DeleteFunc(spec.ComponentRoutes, same), route)
	}
	if err := setSpec(ctx, f, ingressConfigs, "cluster", metav1.TypeMeta{}, spec); err != nil {
		return err
	}
	return f.setEarlyMetadata(ctx)
}

// setEarlyMetadata saves a roll-out of kube-apiserver. The authentication operator
// publishes the new issuer only once the router runs; this provides the same
// document now, in time for the roll-out of the named certificate.
func (f *fixup) setEarlyMetadata(ctx context.Context) error {
	managed, err := get[corev1.ConfigMap](ctx, f, managedMetadata)
	current := managed.Data[configv1.OAuthMetadataKey]
	next := strings.ReplaceAll(current, "https://oauth-openshift."+topology.CRCAppsDomain, f.id.apps.Issuer())
	if err != nil || next == current {
		return err
	}
	if err := f.setConfig(ctx, earlyMetadataName, configv1.OAuthMetadataKey, []byte(next)); err != nil {
		return err
	}
	return f.overrideMetadata(ctx, earlyMetadataName)
}

func (f *fixup) overrideMetadata(ctx context.Context, name string) error {
	return setSpec(ctx, f, authentications, "cluster", metav1.TypeMeta{}, authenticationSpec{configv1.ConfigMapNameReference{Name: name}})
}

// waitForAppsHosts also ends the override. Its ConfigMap stays: deleting it
// before the kube-apiserver operator has switched would remove the metadata.
func (f *fixup) waitForAppsHosts(ctx context.Context) error {
	apps := f.id.apps
	if !apps.Enabled() {
		return nil
	}
	managed, err := get[corev1.ConfigMap](ctx, f, managedMetadata)
	if err != nil {
		return err
	}
	if !strings.Contains(managed.Data[configv1.OAuthMetadataKey], apps.Issuer()) {
		return errors.New("the authentication operator has not published " + apps.Issuer())
	}
	if err := f.overrideMetadata(ctx, ""); err != nil {
		return err
	}
	discovery, err := get[appsroutes.Discovery](ctx, f, appsroutes.DiscoveryPath)
	if err != nil {
		return err
	}
	if discovery.Issuer != apps.Issuer() {
		return fmt.Errorf("the API still names the OAuth server %.300q", discovery.Issuer)
	}
	console, err := get[appsroutes.Console](ctx, f, appsroutes.ConsolePath)
	if err == nil && console.Status.ConsoleURL != apps.ConsoleURL() {
		return fmt.Errorf("the console operator still reports %.300q", console.Status.ConsoleURL)
	}
	return err
}

// appsDNS resolves the external hosts to the guest: its operators check them while
// the outer Routes are closed. Without local=, dnsmasq forwards their AAAA queries.
// address= must come first. Otherwise dnsmasq 2.85, which RHEL 9 has, answers those queries
// with NXDOMAIN, from which some resolvers conclude that the name does not exist.
func (f *fixup) appsDNS() (config []byte) {
	for _, pattern := range f.id.apps.Patterns() {
		config = fmt.Appendf(config, "address=/%[1]s/%[2]s\nlocal=/%[1]s/\n", strings.TrimPrefix(pattern, "*."), f.address)
	}
	return config
}
