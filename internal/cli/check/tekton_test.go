package check

import (
	"cmp"
	"testing"
)

func TestSecurityContextFollowsTheDefaultOfTektonsVersion(t *testing.T) {
	for name, tt := range map[string]struct {
		flags   map[string]string
		version string
		want    bool
	}{
		"an older Tekton has it off":    {nil, "v1.15.3", false},
		"a newer Tekton has it on":      {nil, "v1.16.0", true},
		"the version is unknown":        {nil, "devel", false},
		"a newer Tekton turns it off":   {map[string]string{"set-security-context": "false"}, "v1.19.0", false},
		"an older Tekton has turned on": {map[string]string{"set-security-context": "true"}, "v1.3.1", true},
	} {
		got := setsSecurityContext(tt.flags, tt.version)
		if got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestTheAdviceOnTheSecurityContextFollowsPipelinesSCC(t *testing.T) {
	const (
		// These are the SCC before and after commit 87dd8de54 of tektoncd/operator.
		older = "priority: 10"
		newer = "{priority: 10, seccompProfiles: ['*']}"

		enforce = "pod-security.kubernetes.io/enforce: restricted"
		passes  = `pass +Tekton set-security-context\n`
		turnOff = `warn +Tekton set-security-context: .*image builds.*\n.*tektonconfig.*"set-security-context":false`
		turnOn  = `fail +Tekton set-security-context: .*namespace clusters.*\n.*"set-security-context":true`
		// The line of a command would start with spaces.
		onlyNotes = `note +Tekton set-security-context: .*pipelines-scc.*\n[^ ]`
	)
	for name, tt := range map[string]struct {
		scc, setting, labels string
		onlyPools            bool
		// want is empty if the setting must not be mentioned.
		want string
	}{
		"the older SCC refuses builds":       {scc: older, setting: "true", want: turnOff},
		"the older SCC needs no setting":     {scc: older, setting: "false", labels: enforce, want: passes},
		"there is no such SCC":               {setting: "true", want: turnOff},
		"the newer SCC admits builds":        {scc: newer, setting: "true"},
		"the newer SCC needs the setting":    {scc: newer, setting: "false", labels: enforce, want: turnOn},
		"the newer SCC has the setting":      {scc: newer, setting: "true", labels: enforce, want: passes},
		"bundles do not get the newer SCC":   {scc: newer, setting: "false"},
		"pools do not get the newer SCC":     {scc: newer, setting: "false", labels: enforce, onlyPools: true},
		"an SCC allows the one profile":      {scc: "seccompProfiles: [runtime/default]", setting: "true"},
		"an SCC allows its deprecated name":  {scc: "seccompProfiles: [docker/default]", setting: "true"},
		"an SCC allows only another profile": {scc: "seccompProfiles: [unconfined]", setting: "true", want: turnOff},
		"the SCC is hidden":                  {scc: forbidden, setting: "true", want: onlyNotes},
	} {
		t.Run(name, func(t *testing.T) {
			const (
				security   = "/apis/security.openshift.io/v1"
				configMaps = "/api/v1/namespaces/openshift-pipelines/configmaps/"
				leases     = "/apis/guestcluster.opdev.io/v1alpha1/namespaces/clusters/clusterleases"
			)
			found := objects{
				"/apis/tekton.dev/v1": "resources: [{name: pipelines}, {name: pipelineruns}, " +
					"{name: tasks}, {name: taskruns}]",
				"/apis/tekton.dev/v1beta1":           "resources: [{name: customruns}]",
				"/apis/operator.tekton.dev/v1alpha1": "resources: [{name: tektonconfigs}]",
				"/api/v1/namespaces/clusters":        "metadata: {labels: {" + tt.labels + "}}",

				security: "resources: [{name: securitycontextconstraints}]",
				security + "/securitycontextconstraints/pipelines-scc": tt.scc,

				// The version says nothing about the SCC: operator 0.82.0 has this Tekton and the older one.
				configMaps + "pipelines-info": "data: {version: v1.16.0}",
				configMaps + "feature-flags":  "data: {set-security-context: '" + tt.setting + "'}",
				poolsPath:                     crcPool("crcVersion: 4.22.7"),
			}
			if !tt.onlyPools {
				found[leases] = "items: [{}]"
			}
			absent := ""
			if tt.want == "" {
				absent = "set-security-context"
			}
			expectReport(t, found, cmp.Or(tt.want, "pass +Tekton version"), absent)
		})
	}
}
