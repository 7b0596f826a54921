package check

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
)

// securityPolicy serves objects, and refuses a pod if the security context of its init container does not satisfy admits.
type securityPolicy struct {
	objects
	admits func(*corev1.SecurityContext) bool
}

func (p securityPolicy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	var pod corev1.Pod
	_ = json.Unmarshal(body, &pod) // Other requests have no pod.
	server := refusingPods{objects: p.objects}
	for _, container := range pod.Spec.InitContainers {
		if !p.admits(container.SecurityContext) {
			server.message = "violates the policy"
		}
	}
	server.ServeHTTP(w, r)
}

func TestInitContainersGetTheSecurityContextOfTektonsFlags(t *testing.T) {
	const (
		flags    = "/api/v1/namespaces/tekton-pipelines/configmaps/feature-flags"
		info     = "/api/v1/namespaces/tekton-pipelines/configmaps/pipelines-info"
		operator = "/apis/operator.tekton.dev/v1alpha1"
		on       = "set-security-context: 'true'"
		both     = on + ", set-security-context-read-only-root-filesystem: 'true'"
		first    = `fail +Tekton's init containers: .*set-security-context is off.*violates the policy\n.*"set-security-context":"true"`
		second   = `fail +Tekton's init containers: .*read-only-root-filesystem is off.*\n.*`
	)
	anything := func(*corev1.SecurityContext) bool { return true }
	restricted := func(s *corev1.SecurityContext) bool { return s != nil && *s.RunAsNonRoot }
	readOnly := func(s *corev1.SecurityContext) bool { return s != nil && s.ReadOnlyRootFilesystem != nil }
	for name, tt := range map[string]struct {
		objects objects
		admits  func(*corev1.SecurityContext) bool
		// want is empty if the init containers must not be mentioned.
		want string
	}{
		"the default of an older Tekton": {nil, restricted, first},
		"the default of a newer Tekton":  {objects{info: "data: {version: v1.16.0}"}, restricted, ""},
		"the flag is on":                 {objects{flags: "data: {" + on + "}"}, restricted, ""},
		"there is no policy":             {nil, anything, ""},
		"a read-only root is required":   {objects{flags: "data: {" + on + "}"}, readOnly, second + `filesystem":"true"`},
		"the same, with the operator": {
			objects{flags: "data: {" + on + "}", operator: "resources: [{name: tektonconfigs}]"}, readOnly,
			second + `tektonconfig .*"options":{"configMaps":{"feature-flags":{"data":{"set-security-context-read-only`},
		"both flags are on":     {objects{flags: "data: {" + both + "}"}, readOnly, ""},
		"the flags are hidden":  {objects{flags: forbidden}, restricted, ""},
		"the version is hidden": {objects{info: forbidden}, restricted, ""},
		"an SCC fills it in": {
			objects{"/apis/security.openshift.io/v1": "resources: [{name: securitycontextconstraints}]"}, restricted, ""},
	} {
		t.Run(name, func(t *testing.T) {
			all := dryRunObjects()
			all[flags], all[info] = "data: {}", "data: {version: v1.15.0}"
			maps.Copy(all, tt.objects)
			server := httptest.NewServer(securityPolicy{all, tt.admits})
			defer server.Close()
			config := &rest.Config{Host: server.URL, QPS: -1}
			report, err := Run(t.Context(), config, server.Client(), Request{Namespace: "clusters", CI: true})
			if err != nil {
				t.Fatal(err)
			}
			text := report.Text()
			mentioned := regexp.MustCompile("init containers").MatchString(text)
			if !regexp.MustCompile(tt.want).MatchString(text) || mentioned != (tt.want != "") {
				t.Errorf("want %q in:\n%s", tt.want, text)
			}
		})
	}
}
