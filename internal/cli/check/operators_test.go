package check

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

const (
	cdiPath         = "/apis/cdi.kubevirt.io/v1beta1/cdis"
	hyperShiftPath  = "/apis/apps/v1/namespaces/hypershift/deployments/operator"
	deploymentsPath = "/apis/apps/v1/deployments"
	servicesPath    = "/api/v1/services"
	networksPath    = "/apis/config.openshift.io/v1/networks/cluster"
	hcpPipelinePath = "/apis/tekton.dev/v1/namespaces/guestcluster-system/pipelines/provision-hcp"
	isAvailable     = "items: [{}, {status: {conditions: [{type: Available, status: 'True'}]}}]"
)

// onlyCRDs has a pool of type hcp and the CRDs of its operators, none of which runs.
var onlyCRDs = objects{
	"/apis/kubevirt.io/v1":                  "resources: [{name: kubevirts}, {name: virtualmachines}, {name: virtualmachineinstances}]",
	"/apis/cdi.kubevirt.io/v1beta1":         "resources: [{name: cdis}, {name: datavolumes}]",
	"/apis/hypershift.openshift.io/v1beta1": "resources: [{name: hostedclusters}, {name: nodepools}]",

	kubeVirtPath: "items: []", cdiPath: "items: []", deploymentsPath: "items: []", servicesPath: "items: []", "/api/v1/nodes": "items: []",
	poolsPath:       "items: [{spec: {type: hcp}}]",
	hcpPipelinePath: "spec: {params: [{name: cluster-network, default: 10.132.0.0/14}, {name: service-network, default: 172.31.0.0/16}, {name: list, default: [a]}]}",
}

type reportCase struct {
	objects objects
	// want matches the report, and absent must not.
	want, absent string
}

func expectReports(t *testing.T, cases map[string]reportCase) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			all := maps.Clone(openShift)
			maps.Copy(all, onlyCRDs)
			maps.Copy(all, tt.objects)
			server := httptest.NewServer(all)
			defer server.Close()
			report, err := Run(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, server.Client(), Request{Namespace: "clusters"})
			if err != nil {
				t.Fatal(err)
			}
			if text := report.Text(); !regexp.MustCompile(tt.want).MatchString(text) || regexp.MustCompile(cmp.Or(tt.absent, "^$")).MatchString(text) {
				t.Errorf("want %q and not %q in:\n%s", tt.want, tt.absent, text)
			}
		})
	}
}

func (o objects) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch body, err := yaml.YAMLToJSON([]byte(o[r.URL.Path])); {
	case err != nil:
		panic(err)
	case o[r.URL.Path] == forbidden:
		http.Error(w, forbidden, http.StatusForbidden)
	case o[r.URL.Path] == "":
		http.NotFound(w, r)
	default:
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(body)
	}
}

func TestCRDsAloneAreNoOperator(t *testing.T) {
	const elsewhere = `items: [{metadata: {name: operator}, status: {availableReplicas: 1}},
 {metadata: {name: operator, namespace: hcp}, spec: {template: {metadata: {labels: {hypershift.openshift.io/operator-component: operator}}}}}]`
	expectReports(t, map[string]reportCase{
		"only CRDs": {want: "(?s)fail +KubeVirt operator: there is no KubeVirt object.*fail +CDI operator: there is no CDI.*fail +HyperShift operator: there is no Deployment"},
		"no CRDs":   {objects: objects{"/apis/kubevirt.io/v1": "", "/apis/hypershift.openshift.io/v1beta1": ""}, want: "fail +HyperShift: ", absent: "(KubeVirt|CDI|HyperShift) operator"},
		"all run": {objects: objects{kubeVirtPath: isAvailable, cdiPath: isAvailable, hyperShiftPath: "status: {availableReplicas: 1}"},
			want: "(?s)pass +KubeVirt operator.*pass +CDI operator.*pass +HyperShift operator"},
		"an object without status": {objects: objects{kubeVirtPath: "items: [{}]"}, want: "fail +KubeVirt operator: .*has no condition Available"},
		"a failed installation": {objects: objects{cdiPath: "items: [{status: {conditions: [{type: Available, status: 'False'}, {type: Degraded, status: 'True', message: no image}]}}]"},
			want: "fail +CDI operator: .*not Available: no image"},
		"HyperShift crashes":   {objects: objects{hyperShiftPath: "metadata: {namespace: hypershift}"}, want: "fail +HyperShift operator: .*no available replica.*\n.*describe pods -n hypershift"},
		"in another namespace": {objects: objects{deploymentsPath: elsewhere}, want: "fail +HyperShift operator: .*\n.*describe pods -n hcp"},
		"no access": {objects: objects{kubeVirtPath: forbidden, cdiPath: forbidden, hyperShiftPath: forbidden},
			want: "(?s)note +KubeVirt operator.*note +CDI operator.*note +HyperShift operator"},
	})
}

func TestTheImageOfTheClusterAPIProvider(t *testing.T) {
	// The installer is older than the operator, as it is by default.
	rollout := func(versions, env string, replicas int) objects {
		return objects{
			hyperShiftPath: fmt.Sprintf(`{metadata: {namespace: hypershift,
annotations: {hypershift.openshift.io/install-cli-version: "Latest supported OCP: 4.21.0"}},
spec: {template: {spec: {containers: [{name: operator, env: [%s]}]}}},
status: {replicas: %d, updatedReplicas: 1, availableReplicas: 1}}`, env, replicas),
			"/api/v1/namespaces/hypershift/configmaps/supported-versions": fmt.Sprintf("data: {supported-versions: %q}", versions),
		}
	}
	operator := func(versions, env string) objects { return rollout(versions, env, 1) }
	const newer, older = `{"versions":["4.22","4.21","4.9"]}`, `{"versions":["4.21","4.20"]}`
	const cure = `.*\n.*kubectl set env deployment/operator -n hypershift .*IMAGE_KUBEVIRT_CAPI_PROVIDER=`
	expectReports(t, map[string]reportCase{
		"a plain install":    {objects: operator(newer, ""), want: "fail +Cluster API provider: " + cure},
		"the placeholder":    {objects: operator(newer, "{name: IMAGE_KUBEVIRT_CAPI_PROVIDER, value: IMAGE}"), want: "fail +Cluster API provider"},
		"an unknown version": {objects: operator("", ""), want: "warn +Cluster API provider: " + cure},
		"an older version":   {objects: operator(older, ""), want: "pass +Cluster API provider"},
		"with the variable":  {objects: operator(newer, "{name: IMAGE_KUBEVIRT_CAPI_PROVIDER, value: a/b}"), want: "pass +Cluster API provider"},
		"during the rollout": {objects: rollout(newer, "{name: IMAGE_KUBEVIRT_CAPI_PROVIDER, value: a/b}", 2),
			want: "warn +Cluster API provider: .*\n.*kubectl rollout status deployment/operator -n hypershift"},
		"no operator": {want: "HyperShift operator", absent: "Cluster API provider"},
	})
}

func TestTheCRCExamplesGetNoWarningAboutTheirSettings(t *testing.T) {
	files, _ := filepath.Glob("../../../examples/*/*.yaml") // the pattern is valid
	cases := map[string]reportCase{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, document := range strings.Split(string(text), "\n---\n") {
			if !strings.Contains(document, "\n  type: crc") {
				continue
			}
			pool, err := yaml.YAMLToJSON([]byte(document))
			if err != nil {
				t.Fatal(err)
			}
			cases[fmt.Sprint(strings.TrimLeft(file, "./"), i)] = reportCase{
				objects: objects{poolsPath: "items: [" + string(pool) + "]"},
				want:    "pass +CPU request", absent: "(warn|fail) +Source ranges",
			}
		}
	}
	if len(cases) == 0 {
		t.Fatal("there is no example")
	}
	expectReports(t, cases)
}

func TestPoolsThatNeedALoadBalancer(t *testing.T) {
	const pending = "items: [{spec: {type: LoadBalancer}}]"
	expectReports(t, map[string]reportCase{
		"hcp":                {objects: objects{servicesPath: pending}, want: `warn +Load balancer: .*\n.*"apiPublishing":"NodePort"`},
		"hcp on a node port": {objects: objects{poolsPath: "items: [{spec: {type: hcp, template: {hcp: {apiPublishing: NodePort}}}}]"}, want: "HyperShift", absent: "Load balancer"},
		"an exposure":        {objects: objects{poolsPath: "items: [{spec: {type: pod, template: {exposure: {type: LoadBalancer}}}}]"}, want: "warn +Load balancer: .*template.exposure.type"},
		"another Service":    {objects: objects{servicesPath: "items: [{status: {loadBalancer: {ingress: [{ip: 192.0.2.7}]}}}]"}, want: "pass +Load balancer"},
		"MetalLB":            {objects: objects{"/apis/metallb.io/v1beta1/ipaddresspools": "items: [{}]"}, want: "pass +Load balancer"},
		"MetalLB's CRDs":     {objects: objects{"/apis/metallb.io/v1beta1/ipaddresspools": "items: []"}, want: "warn +Load balancer"},
		"a cloud":            {objects: objects{"/api/v1/nodes": "items: [{spec: {providerID: 'aws:///a/i-1'}}]"}, want: "pass +Load balancer"},
		"bare metal":         {objects: objects{"/api/v1/nodes": "items: [{spec: {providerID: 'baremetalhost:///a/b'}}]"}, want: "warn +Load balancer"},
		"no access":          {objects: objects{servicesPath: forbidden}, want: "note +Load balancer"},
	})
}

func TestHostedNetworks(t *testing.T) {
	const wide = "spec: {clusterNetwork: [{cidr: 10.128.0.0/12}], serviceNetwork: [172.30.0.0/16]}"
	expectReports(t, map[string]reportCase{
		"the default overlaps": {objects: objects{networksPath: wide}, want: "fail +Hosted networks: template.hcp.podCIDR 10.132.0.0/14 overlaps 10.128.0.0/12"},
		"the field avoids it":  {objects: objects{networksPath: wide, poolsPath: "items: [{spec: {type: hcp, template: {hcp: {podCIDR: 10.200.0.0/14}}}}]"}, want: "pass +Hosted networks"},
		"a param avoids it":    {objects: objects{networksPath: wide, poolsPath: "items: [{spec: {type: hcp, template: {params: {cluster-network: 10.200.0.0/14}}}}]"}, want: "pass +Hosted networks"},
		"an edited Pipeline":   {objects: objects{networksPath: wide, hcpPipelinePath: "spec: {}"}, want: "HyperShift", absent: "Hosted networks"},
		"no access":            {objects: objects{networksPath: forbidden}, want: "note +Hosted networks"},
	})
}

func TestPublicCredentials(t *testing.T) {
	const reported = "items: [{metadata: {name: p}, spec: {type: crc, template: {exposure: {type: ClusterIP}}}, status: {conditions: [{type: APIRestricted, status: 'False', message: instance p-0 is open}]}}]"
	const warning = "warn .*public credentials"
	expectReports(t, map[string]reportCase{
		"the default":       {objects: objects{poolsPath: crcPool("")}, want: "pass +Default exposure: ClusterIP", absent: warning},
		"a Route":           {objects: objects{poolsPath: crcPool("exposure: {type: Route}")}, want: "warn +Source ranges: .*public credentials"},
		"known clients":     {objects: objects{poolsPath: crcPool("allowedSourceRanges: [10.0.0.0/8]")}, want: "Route API", absent: warning},
		"every address":     {objects: objects{poolsPath: crcPool("appsRoutes: Console, allowedSourceRanges: [0.0.0.0/0]")}, want: "warn +Source ranges: .*has 0.0.0.0/0"},
		"a load balancer":   {objects: objects{poolsPath: crcPool("exposure: {type: LoadBalancer}, allowedSourceRanges: ['::/0']")}, want: "warn +Exposure: .*has ::/0"},
		"a node port":       {objects: objects{poolsPath: crcPool("exposure: {type: NodePort}")}, want: "warn +Exposure: .*public credentials"},
		"no Routes":         {objects: objects{poolsPath: crcPool(""), "/apis/route.openshift.io/v1": ""}, want: "pass +Default exposure", absent: warning},
		"another type":      {want: "Route API", absent: warning},
		"an older instance": {objects: objects{poolsPath: reported}, want: "warn +API access of p: instance p-0 is open"},
	})
}
