package check

import (
	"encoding/pem"
	"fmt"
	"maps"
	"net/http/httptest"
	"path"
	"regexp"
	"testing"

	"k8s.io/client-go/rest"
)

// mirrorNotes returns the notes about the mirrors and the trusted CA of a pool, among some more objects.
func mirrorNotes(t *testing.T, spec string, more objects) []string {
	t.Helper()
	all := objects{
		poolsPath:                     "items: [{metadata: {name: p}, spec: {" + spec + "}}]",
		"/api/v1/namespaces/clusters": "metadata: {name: clusters}",
	}
	maps.Copy(all, openShift)
	maps.Copy(all, more)
	server := httptest.NewServer(all)
	defer server.Close()
	config := &rest.Config{Host: server.URL, QPS: -1}
	report, err := Run(t.Context(), config, server.Client(), Request{Namespace: "clusters"})
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`note +(Mirrors|Trusted CA) of p: .*`).FindAllString(report.Text(), -1)
}

func TestMirrorsThatWouldBeBypassed(t *testing.T) {
	const (
		crc     = "type: crc, template: {"
		host    = "type: host, template: {host: {inventoryRef: {name: lab}}, "
		pod     = "type: pod, template: {pod: {}, "
		plain   = "type: pod, template: {pod: {plainHTTPRegistries: [m.example.com]}, "
		proxied = pod + "proxy: {httpsProxy: 'http://proxy.example.com', noProxy: .corp}, "
		images  = `containerdConfig: "[plugins.'io.containerd.cri.v1.images']\n`
	)
	for name, tt := range map[string]struct{ pool, source, mirror, inventory, want string }{
		"a usual mirror":             {pod, "docker.io", "https://m.example.com:5000/hub/", "", ""},
		"Docker Hub's API host":      {pod, "registry-1.docker.io", "m.example.com", "", "write docker.io"},
		"Docker's login URL":         {crc, "https://index.docker.io/v1/", "m.example.com", "", "write docker.io"},
		"a source with port 443":     {host, "quay.io:443", "m.example.com", "", "write quay.io"},
		"a source with the API path": {crc, "quay.io/v2", "m.example.com", "", "source quay.io/v2 .*URL"},
		"Harbor's URL on containerd": {host, "docker.io", "m.example.com/v2/hub", "", ""},
		"Harbor's URL on CRI-O":      {crc, "docker.io", "m.example.com/v2/hub", "", "docker pull"},
		"Artifactory's URL":          {pod, "docker.io", "m.example.com/artifactory/api/docker/hub", "", "docker pull"},
		"the URL of Nexus":           {pod, "docker.io", "m.example.com/repository/hub", "", "docker pull"},
		"a page of Harbor":           {pod, "docker.io", "m.example.com/harbor/projects/3", "", "docker pull"},
		"a page of Artifactory":      {pod, "docker.io", "m.example.com/ui/native/hub", "", "docker pull"},
		"port 80 for a host":         {host, "docker.io", "m.example.com:80", "", "port 80"},
		"port 80 for a pod":          {pod, "docker.io", "m.example.com:80", "", "add m.example.com:80"},
		"a pod pool's pull secret":   {pod + "pullSecretRef: {name: s}, ", "docker.io", "m.example.com", "", "no login"},
		"a host pool's pull secret":  {host + "pullSecretRef: {name: s}, ", "docker.io", "m.example.com", "", ""},
		"a URL that ends in v2":      {pod, "docker.io", "m.example.com/hub/v2", "", "docker pull"},
		"library is added twice":     {pod, "docker.io", "m.example.com/hub/library", "", "remove /library"},
		"a port out of range":        {pod, "docker.io", "m.example.com:70000", "", "not a port"},
		"the machine of kind":        {pod, "docker.io", "localhost:5000", "", "the node itself"},
		"a registry on each host":    {host, "docker.io", "localhost:5000", "", ""},
		"plain HTTP":                 {plain, "docker.io", "m.example.com/hub", "", ""},
		"plain HTTP on another port": {plain, "docker.io", "m.example.com:5000", "", "add m.example.com:5000"},
		"a Service beside a proxy":   {proxied, "docker.io", "m.ns.svc.cluster.local:5000", "", ""},
		"an exempt private name":     {proxied, "docker.io", "m.corp", "", ""},
		"a public name and a proxy":  {proxied, "docker.io", "m.example.com", "", ""},
		"a Service's short name":     {proxied, "docker.io", "m.images:5000", "", "add m.images to noProxy"},
		"another cluster domain":     {proxied, "docker.io", "m.ns.svc.example.com", "", "to noProxy"},
		"the inventory's proxy": {
			host, "docker.io", "10.0.0.5:5000", "proxy: {httpsProxy: 'http://p.example.com'}", "add 10.0.0.5 to noProxy"},
		"another config_path": {
			host, "docker.io", "m.example.com", images + `registry.config_path = '/srv'"`, "HostInventory lab"},
		"the transfer service": {
			host, "docker.io", "m.example.com", images + `use_local_image_pull = false"`, "HostInventory lab"},
	} {
		spec := fmt.Sprintf("%simageMirrors: [{source: %q, mirrors: [%q]}]}", tt.pool, tt.source, tt.mirror)
		notes := mirrorNotes(t, spec, objects{
			path.Dir(poolsPath) + "/hostinventories": "items: [{metadata: {name: lab}, spec: {" + tt.inventory + "}}]",
		})
		switch {
		case tt.want == "" && len(notes) > 0:
			t.Errorf("%s: got %q", name, notes)
		case tt.want != "" && (len(notes) != 1 || !regexp.MustCompile(tt.want).MatchString(notes[0])):
			t.Errorf("%s: got %q, want one note with %q", name, notes, tt.want)
		}
	}
}

func TestACertificateThatIsLeftOutIsNamed(t *testing.T) {
	// The parser stops at the serial number, so the certificate needs no other field.
	negativeSerial := []byte{0x30, 5, 0x30, 3, 0x02, 1, 0x80}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: negativeSerial})
	notes := mirrorNotes(t, "type: crc, template: {trustedCARef: {name: ca}}", objects{
		"/api/v1/namespaces/clusters/configmaps/ca": fmt.Sprintf("data: {old.crt: %q}", text),
	})
	if len(notes) != 1 || !regexp.MustCompile(`key old.crt: certificate 1: .*negative serial`).MatchString(notes[0]) {
		t.Errorf("got %q", notes)
	}
}
