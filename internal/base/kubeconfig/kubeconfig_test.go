package kubeconfig

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	endpoint = "https://guest.test"
	// published has a current and a second context, whose entries end in 1 and 2.
	published = `apiVersion: v1
kind: Config
current-context: admin
clusters:
- {name: cluster1, cluster: {server: "https://guest.test", certificate-authority-data: Y2E=}}
- {name: cluster2, cluster: {server: "https://guest.test:443/"}}
users:
- {name: user1, user: {token: hunter1}}
- {name: user2, user: {token: hunter2}}
contexts:
- {name: admin, context: {cluster: cluster1, user: user1}}
- {name: second, context: {cluster: cluster2, user: user2, namespace: tests}}
`
)

func edited(old, replacement string) []byte {
	return []byte(strings.Replace(published, old, replacement, 1))
}

func refused(t *testing.T, err error, cause string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "hunter") {
		t.Errorf("got %v, want %q and no credential", err, cause)
	}
}

func TestEveryClusterUserAndContextIsChecked(t *testing.T) {
	const cluster, user = "cluster#, cluster: {", "user#, user: {"
	server := func(url string) string { return cluster + `server: "` + url + `", ignored-` }
	for name, row := range map[string]struct{ old, replacement, cause string }{
		"exec":                  {user, user + "exec: {command: hunter}, ", "runs a command"},
		"an empty exec":         {user, user + "exec: {}, ", "runs a command"},
		"exec by a merge key":   {user, user + "<<: {exec: {command: c}}, ", "runs a command"},
		"auth-provider":         {user, user + "auth-provider: {name: oidc, config: {id-token: hunter}}, ", "auth-provider"},
		"tokenFile":             {user, user + "tokenFile: file, ", "names a file"},
		"a certificate path":    {user, user + "client-certificate: file, ", "names a file"},
		"a key path":            {user, user + "client-key: file, ", "names a file"},
		"impersonation":         {user, user + "as-groups: [g], ", "impersonates"},
		"a password":            {user, user + "password: hunter, ", "password"},
		"a CA path":             {cluster, cluster + "certificate-authority: file, ", "names a file"},
		"a proxy":               {cluster, cluster + `proxy-url: "socks5://u:hunter@proxy.test", `, "proxy-url"},
		"no verification":       {cluster, cluster + "insecure-skip-tls-verify: true, ", "insecure-skip-tls-verify"},
		"another TLS name":      {cluster, cluster + "tls-server-name: other.test, ", "tls-server-name"},
		"another host":          {cluster, server("https://other.test"), "assigned endpoint"},
		"another port":          {cluster, server(endpoint + ":6443"), "assigned endpoint"},
		"another path":          {cluster, server(endpoint + "/api/v1/namespaces/n/pods/p/proxy"), "assigned endpoint"},
		"http":                  {cluster, server("http://guest.test:443"), "not an https URL"},
		"no server":             {cluster, server(""), "not an https URL"},
		"a password in the URL": {cluster, server("https://u:hunter@guest.test"), "not an https URL"},
		"a query":               {cluster, server(endpoint + "?token=hunter"), "is invalid"},
		"an escape in a name":   {"name: user#", `name: "\e[2J"`, "control character"},
	} {
		for _, entry := range []string{"1", "2"} {
			t.Run(name+" in entry "+entry, func(t *testing.T) {
				_, err := ParseFor(edited(strings.ReplaceAll(row.old, "#", entry), strings.ReplaceAll(row.replacement, "#", entry)), endpoint, "")
				refused(t, err, row.cause)
			})
		}
	}
}

func TestUnusableFilesAreRefused(t *testing.T) {
	for name, row := range map[string]struct{ text, cause string }{
		"empty":                {"", "is empty"},
		"not YAML":             {"hunter: [", "cannot be parsed"},
		"no context":           {"kind: Config", "no current context"},
		"no credentials":       {string(edited("token: hunter1", "")), "neither a token"},
		"an undefined user":    {string(edited("user: user1", "user: production")), "does not define"},
		"an undefined cluster": {string(edited("cluster: cluster1", "cluster: production")), "does not define"},
		"too many values":      {published + "x: [" + strings.Repeat("a,", 400_000) + "]", "separators"},
		"a repeated name":      {string(edited("name: user2", "name: user1")), "cannot be parsed"},
		"a null entry":         {"{apiVersion: __internal, kind: Config, clusters: {a: null}}", "cannot be parsed"},
		"too large":            {strings.Repeat("#", MaxBytes+1), "at most"},
		"expanding aliases":    {published + "a: &a " + strings.Repeat("a", 100_000) + "\nb: [" + strings.Repeat("*a,", 50) + "]", "aliases expand"},
		"a cyclic alias":       {"a: &a [*a]", "aliases expand"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Parse([]byte(row.text))
			refused(t, err, row.cause)
		})
	}
}

func encoded(t *testing.T, raw []byte) []byte {
	t.Helper()
	f, err := ParseFor(raw, endpoint, "")
	if err != nil {
		t.Fatal(err)
	}
	if raw, err = f.Bytes(); err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestOnlyCheckedContentIsEncoded(t *testing.T) {
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + published)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	want := encoded(t, []byte(published))
	for name, raw := range map[string][]byte{
		"CRLF and a BOM":      []byte("\ufeff" + strings.ReplaceAll(published, "\n", "\r\n")),
		"UTF-16":              wide,
		"an alias":            append([]byte("name: &name admin\n"), edited("context: admin", "context: *name")...),
		"an unusable context": []byte(published + "- {name: left, context: {cluster: production, user: user1}}\n- {name: over, context: {cluster: cluster1, user: production}}"),
		"a comment":           []byte("# * \u202e\n" + published),
		"an unknown field":    edited("token: hunter2", "token: hunter2, Exec: {command: c}"),
		"a repeated key":      []byte("users: [{name: user1, user: {exec: {command: c}}}]\n" + published),
		"a second document":   []byte(published + "---\nusers: [{name: u, user: {exec: {command: c}}}]"),
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(string(want), string(encoded(t, raw))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestRemoveOtherServers(t *testing.T) {
	for other, wantRemoved := range map[string]bool{"guest.test:443/": false, "direct.test": true} {
		f, err := Parse(edited("guest.test:443/", other))
		if err != nil {
			t.Fatal(err)
		}
		removed := f.RemoveOtherServers()
		raw, _ := f.Bytes()
		if kept := bytes.Contains(encoded(t, raw), []byte("hunter2")); removed != wantRemoved || kept == wantRemoved {
			t.Errorf("%s: removed %t, kept its user %t", other, removed, kept)
		}
	}
}

func TestALesseeGetsNoUserWithoutAContext(t *testing.T) {
	raw, err := deliverTo(leaseOf(v1alpha1.ObjectReference{Name: "pool-0"}), edited("- {name: second,", "#"))
	if err != nil || bytes.Contains(raw, []byte("hunter2")) || !bytes.Contains(raw, []byte("hunter1")) {
		t.Errorf("got %v:\n%s", err, raw)
	}
}

func TestAnotherServersUserNeedNotBeValid(t *testing.T) {
	i := &v1alpha1.ClusterInstance{Status: v1alpha1.ClusterInstanceStatus{Exposure: v1alpha1.ExposureExternal}}
	raw := bytes.Replace(edited("guest.test:443/", "other.test"), []byte("{token: hunter2}"), []byte("{exec: {command: aws}}"), 1)
	if _, err := ParseFor(OfInstance(i, &corev1.Secret{Data: map[string][]byte{guestcluster.KubeconfigKey: raw}}), endpoint, ""); err != nil {
		t.Error(err)
	}
}

func leaseOf(instance v1alpha1.ObjectReference) *v1alpha1.ClusterLease {
	return &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job", UID: "lease"},
		Status:     v1alpha1.ClusterLeaseStatus{InstanceRef: &instance, APIEndpoint: endpoint},
	}
}

// deliverTo calls Deliver for a lease of an external cluster.
func deliverTo(lease *v1alpha1.ClusterLease, raw []byte) ([]byte, error) {
	i := instanceOf(lease)
	i.Status.Exposure, i.Status.APIEndpoint = v1alpha1.ExposureExternal, endpoint
	return Deliver(i, raw)
}

func accessSecret(lease *v1alpha1.ClusterLease, raw []byte) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: lease.UID, Controller: new(true)}}},
		Data:       map[string][]byte{guestcluster.KubeconfigKey: raw},
	}
}

func TestOfLease(t *testing.T) {
	lease := leaseOf(v1alpha1.ObjectReference{Namespace: "clusters", Name: "p-0", UID: "a"})
	service, route := instanceOf(lease).DerivedName()+".clusters.svc", instanceOf(lease).Hostname("apps.test")
	for name, row := range map[string]struct{ host, serverName, cause string }{
		"a cluster IP":                    {service, service, ""},
		"a node port":                     {"[2001:db8::1]:30443", service, ""},
		"a Route":                         {route, "", ""},
		"a Route with the Service's name": {route, service, "tls-server-name"},
		"another Service":                 {"192.0.2.1", "other.clusters.svc", "tls-server-name"},
	} {
		t.Run(name, func(t *testing.T) {
			lease.Status.APIEndpoint = "https://" + row.host
			f, err := Parse([]byte(published))
			if err != nil {
				t.Fatal(err)
			}
			f.Redirect(lease.Status.APIEndpoint, row.serverName)
			raw, _ := f.Bytes()
			got, err := OfLease(lease, accessSecret(lease, raw))
			if row.cause != "" {
				refused(t, err, row.cause)
			} else if err != nil || !bytes.Equal(got, raw) {
				t.Errorf("the kubeconfig changed or was refused: %v", err)
			}
		})
	}
	_, err := OfLease(lease, accessSecret(&v1alpha1.ClusterLease{}, []byte(published)))
	refused(t, err, "does not own it")
}

// Release 8c29f05 handed over every address that a provider lists for an external cluster.
func TestReleasedLeaseLosesItsOtherServers(t *testing.T) {
	lease := leaseOf(v1alpha1.ObjectReference{Namespace: "clusters", Name: "p-0", UID: "a"})
	lease.Status.Topology = "custom"
	stored := edited("guest.test:443/", "direct.test")
	renamed, err := deliverTo(lease, stored)
	if err != nil {
		t.Fatal(err)
	}
	for _, raw := range [][]byte{stored, renamed} {
		if got, err := OfLease(lease, accessSecret(lease, raw)); err != nil || bytes.Contains(got, []byte("direct.test")) {
			t.Errorf("got %v and:\n%s", err, got)
		}
	}
	_, err = OfLease(lease, accessSecret(lease, edited("https://guest.test", "https://direct.test")))
	refused(t, err, "assigned endpoint")
	_, err = OfLease(lease, accessSecret(lease, bytes.Replace(renamed, []byte("clusters:\n"), []byte("clusters:\n- {name: b, cluster: {server: https://direct.test}}\n"), 1)))
	refused(t, err, "assigned endpoint")
}

func TestDeliverEqualsItsSteps(t *testing.T) {
	for _, exposure := range []v1alpha1.ExposureType{v1alpha1.ExposureExternal, v1alpha1.ExposureClusterIP} {
		i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: "p-0", UID: "a"}}
		i.Status.Exposure, i.Status.APIEndpoint = exposure, endpoint
		for _, raw := range [][]byte{[]byte(published), edited("guest.test:443/", "direct.test"), edited("https://guest.test", "https://direct.test"), nil} {
			var want []byte
			f, wantErr := ParseFor(OfInstance(i, accessSecret(leaseOf(i.Reference()), raw)), endpoint, i.TLSServerName())
			if wantErr == nil {
				want, wantErr = f.forLeaseOf(i)
			}
			if got, err := Deliver(i, raw); !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("%s: got %v and:\n%s\nwant %v and:\n%s", exposure, err, got, wantErr, want)
			}
		}
	}
}

func TestTheNamespaceIsDefaultUnlessOneIsSet(t *testing.T) {
	for field, want := range map[string]string{"": "default", ", namespace: tests": "tests"} {
		raw, err := deliverTo(&v1alpha1.ClusterLease{}, edited("user: user1", "user: user1"+field))
		if err != nil {
			t.Fatal(err)
		}
		config, err := clientcmd.Load(raw)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{config.CurrentContext, "admin"} {
			if got := config.Contexts[name].Namespace; got != want {
				t.Errorf("context %s has the namespace %q, want %q", name, got, want)
			}
		}
	}
}

func TestLeasesShareOnlyThePublishedContextNames(t *testing.T) {
	seen := map[string]bool{}
	for _, instance := range []v1alpha1.ObjectReference{
		{Namespace: "a", Name: "p-0", UID: "1"}, {Namespace: "a", Name: "p-0", UID: "2"}, {Namespace: "b", Name: "p-0", UID: "3"},
	} {
		raw, err := deliverTo(leaseOf(instance), []byte(published))
		if err != nil {
			t.Fatal(err)
		}
		f, err := ParseFor(raw, endpoint, "")
		if err != nil {
			t.Fatal(err)
		}
		name, got := f.config.CurrentContext, map[string]string{}
		for context, c := range f.config.Contexts {
			got[context] = fmt.Sprintln(c.Cluster, c.AuthInfo, c.Namespace, f.config.AuthInfos[c.AuthInfo].Token)
		}
		current := fmt.Sprintln(name, name, "default hunter1")
		want := map[string]string{name: current, "admin": current, "second": fmt.Sprintln(name+"-cluster2", name+"-user2 tests hunter2")}
		if diff := cmp.Diff(want, got); diff != "" || seen[name] || len(f.config.Clusters)+len(f.config.AuthInfos) != 4 {
			t.Errorf("name %s, used before: %t\n%s", name, seen[name], diff)
		}
		seen[name] = true
	}
}

// A lessee accepts what the controller delivers, and client-go finds only the endpoint and embedded credentials in any of its contexts.
func FuzzParseFor(f *testing.F) {
	f.Add([]byte(published))
	f.Add(edited("token: hunter2", "exec: {command: c}, tokenFile: f"))
	f.Add(edited("token: hunter1", "token: &t t, extensions: [{name: e, extension: {a: *t}}]"))
	f.Add([]byte(`{apiVersion: __internal, kind: Config, current-context: c, clusters: {c: {server: "https://guest.test"}}, users: {u: {token: t}}, contexts: {c: {cluster: c, user: u}}}`))
	lease := leaseOf(v1alpha1.ObjectReference{Namespace: "a", Name: "p-0", UID: "1"})
	f.Fuzz(func(t *testing.T, raw []byte) {
		if _, err := ParseFor(raw, endpoint, ""); err != nil {
			return
		}
		delivered, err := deliverTo(lease, raw)
		if err != nil {
			t.Fatal(err)
		}
		if raw, err = OfLease(lease, accessSecret(lease, delivered)); err != nil {
			t.Fatal(err)
		}
		config, err := clientcmd.Load(raw)
		if err != nil {
			t.Fatal(err)
		}
		for name := range config.Contexts {
			c, err := clientcmd.NewNonInteractiveClientConfig(*config, name, &clientcmd.ConfigOverrides{}, nil).ClientConfig()
			if err != nil {
				continue
			}
			embedded := &rest.Config{Host: c.Host, BearerToken: c.BearerToken, DisableCompression: c.DisableCompression,
				TLSClientConfig: rest.TLSClientConfig{CAData: c.CAData, CertData: c.CertData, KeyData: c.KeyData, ServerName: c.ServerName}}
			if diff := cmp.Diff(embedded, c); diff != "" || !SameServer(c.Host, endpoint) {
				t.Errorf("context %q has the server %s\n%s", name, c.Host, diff)
			}
		}
	})
}
