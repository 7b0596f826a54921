package appsroutes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHostsFitDNS(t *testing.T) {
	for mode, limit := range map[v1alpha1.AppsRoutes]int{v1alpha1.AppsRoutesAll: 167, v1alpha1.AppsRoutesConsole: 228} {
		i := &v1alpha1.ClusterInstance{}
		i.Name, i.Spec.Template.AppsRoutes = strings.Repeat("long.name", 7), mode
		domain := strings.Repeat("abcdefghi.", 25)[:limit]
		hosts, err := For(i, i.Hostname(domain))
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		for key, value := range hosts.Data() {
			if err := os.WriteFile(filepath.Join(dir, key), value, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := Load(dir); err != nil || got != hosts || !got.Enabled() {
			t.Errorf("%s: loaded %+v, %v; want %+v", mode, got, err, hosts)
		}
		for host, want := range map[string]string{i.Hostname("x" + domain): "ingress-domain in the ConfigMap", "192.0.2.1": "exposure.type"} {
			if _, err := For(i, host); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s at %s: got %v, want %q", mode, host, err, want)
			}
		}
		i.UID = "next"
		if next, _ := For(i, i.Hostname(domain)); next.Console == hosts.Console || next.OAuth == hosts.OAuth {
			t.Errorf("%s: the next instance reuses %+v", mode, next)
		}
	}
}

func TestNoHostsWithoutTheOptIn(t *testing.T) {
	if h, err := For(&v1alpha1.ClusterInstance{}, "192.0.2.1"); err != nil || len(h.Data())+len(h.Patterns()) > 0 {
		t.Errorf("got %+v, %v", h, err)
	}
}

func TestConsoleURL(t *testing.T) {
	for url, valid := range map[string]bool{
		"https://console.example.com": true, "https://console.example.com:8443/ui/": true,
		"http://console.example.com": false, "https://a.test/$(id)": false, "https://a.test\n": false, "https://" + strings.Repeat("a", 600): false,
	} {
		if got := ConsoleURL(map[string][]byte{ConsoleURLKey: []byte(url)}); valid && got != url || !valid && got != "" {
			t.Errorf("%q: got %q", url, got)
		}
	}
}
