package fixupguest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Each run ends where an operator has yet to react, and the next resumes.
func TestAppsHostsResumeAtEveryStage(t *testing.T) {
	b := newBench(t)
	hosts := appsroutes.Hosts{Console: "console.apps-1.test", OAuth: "oauth.apps-1.test", Domain: "apps-1.test"}
	for key, value := range hosts.Data() {
		if err := os.WriteFile(filepath.Join(b.dir, key), value, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api := b.guest.API
	for path, content := range map[string]string{
		ingressConfigs + "/cluster":  `{"spec": {"componentRoutes": [{"namespace": "openshift-console", "name": "downloads", "hostname": "kept.test"}]}}`,
		authentications + "/cluster": `{}`,
		managedMetadata:              `{"data": {"oauthMetadata": "issuer https://oauth-openshift.apps-crc.testing"}}`,
		appsroutes.DiscoveryPath:     `{"issuer": "old"}`,
		appsroutes.ConsolePath:       `{}`,
	} {
		api.Put(path, &corev1.ConfigMap{})
		api.Merge(path, content)
	}
	for _, stage := range []struct{ waitsFor, override, path, reaction string }{
		{"has not published", earlyMetadataName, managedMetadata, `{"data": {"oauthMetadata": "issuer https://oauth.apps-1.test"}}`},
		{"still names", "", appsroutes.DiscoveryPath, `{"issuer": "https://oauth.apps-1.test"}`},
		{"still reports", "", appsroutes.ConsolePath, `{"status": {"consoleURL": "https://console.apps-1.test"}}`},
	} {
		b.check(b.until(stage.waitsFor), step.ExitInterrupted, "wait for the hosts of Routes")
		var config withSpec[authenticationSpec]
		if api.Get(authentications+"/cluster", &config); config.Spec.OAuthMetadata.Name != stage.override {
			t.Errorf("%s: got %+v, want override %q", stage.waitsFor, config.Spec, stage.override)
		}
		api.Merge(stage.path, stage.reaction)
	}
	b.guest.Forget()
	b.run(0)
	if said := strings.Join(b.guest.Said(), "\n"); strings.Contains(said, "PATCH /apis/"+configAPI) {
		t.Errorf("the last run changed the configuration:\n%s", said)
	}
	var ingress withSpec[appsSpec]
	if api.Get(ingressConfigs+"/cluster", &ingress); ingress.Spec.AppsDomain != hosts.Domain || len(ingress.Spec.ComponentRoutes) != 3 {
		t.Errorf("ingress: %+v", ingress.Spec)
	}
	if conf := b.guest.File(dnsmasqConf); strings.Count(conf, "address=/apps-1.test/") != 1 {
		t.Errorf("dnsmasq:\n%s", conf)
	}
	// The order matters only to an older dnsmasq than the tests run (see appsDNS), so the test checks the file's text.
	for _, domain := range []string{"apps-1.test", "apps-crc.testing"} {
		ordered := "address=/" + domain + "/" + fakeguest.Address + "\nlocal=/" + domain + "/\n"
		if conf := b.guest.File(dnsmasqConf); !strings.Contains(conf, ordered) {
			t.Errorf("dnsmasq lacks %q:\n%s", ordered, conf)
		}
	}
}
