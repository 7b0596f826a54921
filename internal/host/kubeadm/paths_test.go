package kubeadm

import (
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestPathsThatPatchesName(t *testing.T) {
	server := func(fields string) string { return "{kind: ClusterConfiguration, apiServer: {" + fields + "}}" }
	const policy = "extraArgs: {audit-policy-file: /in/a.yaml, audit-log-path: /log/a}, "
	for name, tt := range map[string]struct{ patch, controlPlane, worker string }{
		"no patches": {"", "[]", "[]"},
		"a volume":   {server("extraVolumes: [{hostPath: /a, mountPath: /b, pathType: File}]"), "[{apiServer.extraVolumes /a File}]", "[]"},
		"a flag in a directory that is created": {server(policy + "extraVolumes: [{hostPath: /out, mountPath: /in/, pathType: DirectoryOrCreate}]"),
			"[{apiServer.extraArgs.audit-policy-file /out/a.yaml }]", "[]"},
		"a flag in a file that is created": {server(policy + "extraVolumes: [{hostPath: /out/a, mountPath: /in/a.yaml, pathType: FileOrCreate}]"),
			"[{apiServer.extraVolumes /out Directory}]", "[]"},
		"a directory that another volume creates": {server("extraVolumes: [{hostPath: /out/a, pathType: FileOrCreate}, {hostPath: /out/b}]"), "[]", "[]"},
		"a flag in a volume of kubeadm":           {server("extraArgs: {oidc-ca-file: /etc/kubernetes/pki/dex.crt}"), "[{apiServer.extraArgs.oidc-ca-file /etc/kubernetes/pki/dex.crt }]", "[]"},
		"files of kubeadm, and values that are no paths": {server("extraArgs: {service-account-key-file: /etc/kubernetes/pki/sa.pub, runtime-config: api/all=true}, " +
			"extraVolumes: [{hostPath: /etc/kubernetes/scheduler.conf, pathType: File}]"), "[]", "[]"},
		"a flag that own patches may mount": {server(policy) + "\n---\n{kind: InitConfiguration, patches: {directory: /p}}", "[{patches.directory /p Directory}]", "[]"},
		"the kubelet's configuration":       {"{kind: KubeletConfiguration, resolvConf: /r}", "[{resolvConf /r }]", "[{resolvConf /r }]"},
		"the kubelet's flags": {"{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {image-credential-provider-bin-dir: /b, lock-file: /l}}}",
			"[]", "[{kubeletExtraArgs.image-credential-provider-bin-dir /b }]"},
	} {
		c, err := New(&v1alpha1.HostTemplate{KubeadmPatches: tt.patch})
		if err != nil {
			t.Fatal(name, err)
		}
		if first, worker := fmt.Sprint(c.Paths("a", true, true)), fmt.Sprint(c.Paths("b", false, false)); first != tt.controlPlane || worker != tt.worker {
			t.Errorf("%s: got %s and %s", name, first, worker)
		}
	}
}

func TestHostsWarnOfFlagsWithoutEffect(t *testing.T) {
	c, err := New(&v1alpha1.HostTemplate{KubeadmPatches: "{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {node-ip: 0.0.0.0}}}"})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.HostWarnings(); len(got) != 1 || !strings.Contains(got[0], "node-ip has no effect") {
		t.Errorf("got %q", got)
	}
}
