package host

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHostsGetOnlyTheLoginsThatTheyNeed(t *testing.T) {
	const (
		name   = guestcluster.DefaultPullSecret
		config = `{"auths": {"https://a.io/v1/": {"username": "host", "password": "1"},
			"a.io/hub": {"username": "path", "password": "2:x"}, "b.io:5000": {"username": "port", "password": "3"},
			"docker.io": {"username": "source", "password": "4"}, "registry.k8s.io": {"username": "k8s", "password": "5"}}}`
	)
	for sentence, tt := range map[string]struct{ ref, config, mirror, imageRepository, want string }{
		"the template names no Secret":  {"", config, "a.io", "a.io/k8s", "logins: []"},
		"the longest path wins":         {name, config, "https://a.io/hub/", "a.io/k8s", "logins: [path:2:x host:1]"},
		"a path is matched by elements": {name, config, "a.io/hub2", "", "logins: [host:1]"},
		"a URL keeps its path": {name, `{"auths": {"https://a.io/a-team": {"username": "team", "password": "6"},
			"https://A.io:443/hub": {"username": "hub", "password": "7"}}}`, "a.io/hub", "", "logins: [hub:7]"},
		"the port is the same":      {name, config, "c.io", "b.io:5000", "logins: [port:3]"},
		"the port differs":          {name, config, "b.io:5001", "", "or the imageRepository, such as b.io:5001"},
		"nothing could use a login": {name, config, "", "", "set one of those, or remove the reference"},
		"the Secret is missing":     {"other", config, "a.io", "", "Secret other does not exist"},
		"the Secret is malformed":   {name, "password", "a.io", "", "Secret pull-secret has no pull secret under key"},
		"the advice creates a missing Secret for the mirror's host": {"other", config, "a.io:5000/hub", "",
			" other --docker-server=a.io:5000 --docker-username"},
		"the advice does not replace an existing Secret": {name, config, "c.io/hub", "",
			" NAME --docker-server=c.io --docker-username"},
	} {
		p, pool := setUp(t, func(f *fixture) { f.inventory.Spec.ImageRepository = tt.imageRepository })
		_, err := p.Kube.CoreV1().Secrets(pool.Namespace).Create(t.Context(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Data: map[string][]byte{guestcluster.DockerConfigKey: []byte(tt.config)},
		}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		template := &pool.Spec.Template
		if tt.ref != "" {
			template.PullSecretRef = &v1alpha1.LocalReference{Name: tt.ref}
		}
		if tt.mirror != "" {
			mirrors := []v1alpha1.ImageLocation{v1alpha1.ImageLocation(tt.mirror)}
			template.ImageMirrors = []v1alpha1.ImageMirror{{Source: "docker.io", Mirrors: mirrors}}
		}
		job, err := p.resolve(t.Context(), pool.Namespace, template)
		got := fmt.Sprint(err)
		if err == nil {
			var logins []string
			for _, login := range job.RegistryLogins {
				logins = append(logins, string(login.Data))
			}
			got = fmt.Sprint("logins: ", logins)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", sentence, got, tt.want)
		}
	}
}
