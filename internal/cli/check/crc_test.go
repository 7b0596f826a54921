package check

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"regexp"
	"testing"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	kubeVirtPath   = "/apis/kubevirt.io/v1/kubevirts"
	profilePath    = "/apis/cdi.kubevirt.io/v1beta1/storageprofiles/"
	proxyPath      = "/apis/config.openshift.io/v1/proxies/cluster"
	defaultsPath   = "/api/v1/namespaces/tekton-pipelines/configmaps/config-defaults"
	poolsPath      = "/apis/guestcluster.opdev.io/v1alpha1/namespaces/clusters/clusterpools"
	settingsPath   = "/api/v1/namespaces/guestcluster-system/configmaps/config-controller"
	forbidden      = "forbidden"
	controllerPath = "/apis/apps/v1/namespaces/guestcluster-system/deployments/guestcluster-controller"
)

// objects are YAML by path. An empty one does not exist.
type objects map[string]string

var openShift = objects{
	"/version":                      "gitVersion: v1.36.3",
	"/apis/kubevirt.io/v1":          "resources: [{name: kubevirts}]",
	"/apis/cdi.kubevirt.io/v1beta1": "resources: [{name: storageprofiles}, {name: cdis}]",
	"/apis/config.openshift.io/v1":  "resources: [{name: proxies}]",
	"/apis/route.openshift.io/v1":   "resources: [{name: routes}]",

	"/apis/config.openshift.io/v1/ingresses/cluster": "spec: {domain: apps.example.com}",
	"/apis/storage.k8s.io/v1/storageclasses": `items: [{metadata: {name: rbd, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}},
 {metadata: {name: lvms, annotations: {storageclass.kubevirt.io/is-default-virt-class: "true"}}}]`,
	profilePath + "rbd":  "status: {cloneStrategy: csi-clone}",
	profilePath + "lvms": "status: {cloneStrategy: copy}",
}

func virt(version, developer string) objects {
	return objects{kubeVirtPath: fmt.Sprintf(`items: [{metadata: {name: kubevirt, namespace: virt},
 spec: {configuration: {developerConfiguration: {%s}}}, status: {observedKubeVirtVersion: %q}}]`, developer, version)}
}

func crcPool(template string) string {
	return "items: [{spec: {type: crc, template: {" + template + "}}}]"
}

func podTemplate(noProxy string) string {
	return `data: {default-pod-template: "env: [{name: HTTPS_PROXY, value: 'http://u:hunter2@proxy.test'}, {name: NO_PROXY, value: '` + noProxy + `'}]"}`
}

func TestWhatCRCPoolsWouldMeet(t *testing.T) {
	const proxied = "{spec: {noProxy: corp.test}, status: {httpsProxy: 'http://u:hunter2@proxy.test', noProxy: '.svc,corp.test%s'}}"
	routed := crcPool("exposure: {type: Route}")
	for name, tt := range map[string]struct {
		objects objects
		preset  v1alpha1.CRCPreset
		// want matches the report, and absent must not.
		want, absent string
	}{
		"no gates":            {objects: virt("v1.8.4", ""), want: `note +Disk expansion: .*ExpandDisks.*\n.*patch kubevirt kubevirt -n virt --type=merge`},
		"other gates stay":    {objects: virt("v1.7.0", "featureGates: [Snapshot]"), want: `note +Disk expansion: .*\n.*--type=json .*featureGates/-`},
		"the gate":            {objects: virt("v1.8.4", "featureGates: [ExpandDisks]"), want: "pass +Disk expansion"},
		"KubeVirt 1.9":        {objects: virt("v1.9.0-rc.0", ""), want: "pass +Disk expansion"},
		"no KubeVirt":         {absent: "Disk expansion"},
		"an imported disk":    {objects: objects{kubeVirtPath: "items: [{}]", poolsPath: crcPool("releaseImage: 'https://x/y'")}, absent: "Disk expansion|Clone strategy"},
		"a class that copies": {want: "note +Clone strategy: StorageProfile lvms has the cloneStrategy copy", absent: "snapshot"},
		"the pool's class":    {objects: objects{poolsPath: crcPool("crcVersion: 4.22.7, storageClassName: rbd")}, want: "pass +Clone strategy: csi-clone"},
		"an override": {objects: objects{poolsPath: crcPool("crcVersion: 4.22.7, storageClassName: rbd"),
			"/apis/cdi.kubevirt.io/v1beta1/cdis": "items: [{spec: {cloneStrategyOverride: copy}}]"}, want: "note +Clone strategy: the cloneStrategyOverride"},

		"no CPU request": {want: "note +CPU request: a VM reserves only 1/10 .*vmCPURequest"},
		"another ratio":  {objects: virt("v1.9.0", "cpuAllocationRatio: 4"), want: "note +CPU request: a VM reserves only 1/4 "},
		"no overcommit":  {objects: virt("v1.9.0", "cpuAllocationRatio: 1"), want: "pass +CPU request"},
		"a CPU request":  {objects: objects{poolsPath: crcPool("vmCPURequest: 2")}, want: "pass +CPU request"},

		"no access": {objects: objects{kubeVirtPath: forbidden, profilePath + "lvms": forbidden, proxyPath: forbidden},
			want: "(?s)note +Proxy.*note +Disk expansion.*note +Clone strategy.*, 8 note\n$"},
		"two pools": {objects: objects{poolsPath: "items: [{spec: {type: crc}}, {spec: {type: crc}}]"}, want: "CPU request", absent: "(?s)CPU request.*CPU request"},

		"no proxy":              {absent: "Proxy"},
		"the cluster's proxy":   {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, "")}, want: `note +Proxy: .*\n.*"noProxy":"corp.test,.apps.example.com"`, absent: "hunter2"},
		"an exempt parent":      {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, ",example.com")}, want: "pass +Proxy"},
		"a similar domain":      {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, ",ps.example.com")}, want: "note +Proxy"},
		"the pod template's":    {objects: objects{poolsPath: routed, defaultsPath: podTemplate(".svc")}, want: "note +Proxy: .*add .apps.example.com to NO_PROXY in default-pod-template", absent: "hunter2"},
		"the pod template wins": {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, ",*"), defaultsPath: podTemplate(".svc")}, want: "note +Proxy: .*default-pod-template"},
		"Services":              {objects: objects{defaultsPath: podTemplate("localhost")}, want: "note +Proxy: .*add .svc to"},
		"the controller's domain": {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, ",example.com"),
			controllerPath: "spec: {template: {spec: {containers: [{args: [--ingress-domain, ci.test]}]}}}"}, want: "note +Proxy: .*add .ci.test to"},
		"the setting replaces the flag": {objects: objects{poolsPath: routed, proxyPath: fmt.Sprintf(proxied, ""), settingsPath: "data: {ingress-domain: key.test}",
			controllerPath: "spec: {template: {spec: {containers: [{args: [--ingress-domain=ci.test]}]}}}"}, want: "note +Proxy: .*add .key.test to"},
		"invalid settings": {objects: objects{settingsPath: "data: {route-lables: a=b}"}, want: "fail +Controller settings: .*route-lables: unknown key"},
		"hidden settings":  {objects: objects{poolsPath: routed, settingsPath: forbidden}, want: "(?s)note +Controller settings.*pass +Ingress domain"},

		"OpenShift":               {want: "fail +Secret pull-secret"},
		"OKD":                     {preset: "okd", want: "KubeVirt and CDI", absent: "pull-secret"},
		"OpenShift beside OKD":    {objects: objects{poolsPath: crcPool("crcPreset: okd")}, preset: "openshift", want: "fail +Secret pull-secret"},
		"OKD that names a Secret": {objects: objects{poolsPath: crcPool("crcPreset: okd, pullSecretRef: {name: mine}")}, want: "fail +Secret mine"},
		"our SSHMachines":         {objects: objects{machinesCRD: "spec: {versions: [{schema: {inventoryRef: {}}}]}"}, want: "KubeVirt and CDI", absent: "another"},
		"another provider's SSHMachines": {objects: objects{machinesCRD: "spec: {versions: [{schema: {address: {}}}]}"},
			want: "fail +No conflicting provider: .*sshmachines", absent: "release.yaml"},
		"OLM v1": {objects: objects{controllerPath: "metadata: {labels: {olm.operatorframework.io/owner-kind: ClusterExtension}}"}, want: "note +OLM v1: .*--clusters-only"},
	} {
		t.Run(name, func(t *testing.T) {
			all := maps.Clone(openShift)
			maps.Copy(all, tt.objects)
			server := httptest.NewServer(all)
			defer server.Close()
			report, err := Run(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, server.Client(),
				Request{Namespace: "clusters", Types: []v1alpha1.ClusterType{v1alpha1.TypeCRC}, Preset: tt.preset})
			if err != nil {
				t.Fatal(err)
			}
			if text := report.Text(); !regexp.MustCompile(tt.want).MatchString(text) || (tt.absent != "" && regexp.MustCompile(tt.absent).MatchString(text)) {
				t.Errorf("want %q and not %q in:\n%s", tt.want, tt.absent, text)
			}
		})
	}
}

func TestStrictIgnoresOnlyNotes(t *testing.T) {
	for status, want := range map[Status][2]bool{Pass: {}, Note: {}, Warn: {false, true}, Unknown: {false, true}, Fail: {true, true}} {
		report := Report{Checks: []Result{{Status: Pass}, {Status: status}}}
		if got := [2]bool{report.Failed(false), report.Failed(true)}; got != want {
			t.Errorf("%s fails without and with --strict: %v", status, got)
		}
	}
}

const machinesCRD = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/sshmachines.infrastructure.cluster.x-k8s.io"
