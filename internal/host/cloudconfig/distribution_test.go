package cloudconfig

import (
	"strings"
	"testing"
)

// foreignData has the commands and files by which each provider installs its distribution.
var foreignData = []struct{ name, provider, data string }{
	{"k3s", "KThreesConfig", headers + "runcmd:\n- curl -sfL https://get.k3s.io | INSTALL_K3S_VERSION=v1.36.3+k3s1 sh -s - agent"},
	{"k3s", "KThreesConfig", headers + "runcmd:\n- kubeadm reset -f\n- INSTALL_K3S_SKIP_DOWNLOAD=true INSTALL_K3S_EXEC='server' sh /opt/install.sh"},
	{"RKE2", "RKE2Config", headers + "ntp: {enabled: true}\nruncmd: ['INSTALL_RKE2_ARTIFACT_PATH=/opt/rke2-artifacts sh /opt/install.sh']"},
	{"RKE2", "RKE2Config", `{"ignition": {}, "storage": {"files": [{"path": "/etc/rancher/rke2/config.yaml"}]}}`},
	{"k0s", "K0sWorkerConfig", headers + "write_files: [{path: /etc/k0s.token, content: S3CRET}]\nruncmd: [/usr/local/bin/k0s install worker --token-file /etc/k0s.token]"},
	{"k0s", "K0sControllerConfig", headers + "runcmd: [[k0s, install, controller]]"},
	{"MicroK8s", "MicroK8sConfig", headers + "runcmd: [set -x, '/capi-scripts/00-install-microk8s.sh \"--classic\" false']"},
	{"Canonical Kubernetes", "CK8sConfig", headers + "write_files: [{path: /a, encoding: b64, content: c25hcCBpbnN0YWxsIGs4cw==}]\nruncmd: [sh /a]"},
	{"Canonical Kubernetes", "CK8sConfig", headers + "write_files: [{path: /capi/scripts/join-cluster.sh, content: 'k8s join-cluster \"${token}\"'}]\nruncmd: [/capi/scripts/join-cluster.sh]"},
	{"Talos", "TalosConfig", "#!talos\nversion: v1alpha1\nmachine:\n    type: worker\ncluster:\n    token: S3CRET\n---\napiVersion: v1alpha1\nkind: KubeletConfig\n"},
	{"Talos", "TalosConfig", "version: v1alpha1\nmachine:\n  token: S3CRET\ncluster:\n  id: S3CRET\n"},
	{"EKS", "EKSConfig", headers + "runcmd: [/etc/eks/bootstrap.sh demo]"},
	{"EKS", "NodeadmConfig", "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=\"//\"\n\n--//\nContent-Type: application/node.eks.aws\n\n---\napiVersion: node.eks.aws/v1alpha1\n--//--"},
}

func TestOtherDistributionsAreRefused(t *testing.T) {
	for _, tt := range foreignData {
		for _, provider := range []string{tt.provider, ""} {
			_, err := Check([]byte(tt.data), provider)
			if err == nil || !strings.Contains(err.Error(), "installs "+tt.name+", but only kubeadm") || strings.Contains(err.Error(), "S3CRET") {
				t.Errorf("%s from %q: got %v", tt.name, provider, err)
			}
		}
	}
	for _, data := range []string{headers + "runcmd: [/opt/join.sh]", "#!/bin/sh\n/opt/join.sh"} {
		if _, err := Check([]byte(data), "FutureConfig"); err == nil || !strings.Contains(err.Error(), "FutureConfig does not run kubeadm") {
			t.Errorf("an unknown provider: got %v", err)
		}
	}
}

func TestKubeadmDataPasses(t *testing.T) {
	const removal = "\nbootcmd: [rm -rf /etc/rancher/k3s/]\n"
	for name, data := range map[string]string{
		"init": testdata(t, "init"), "join-control-plane": testdata(t, "join-control-plane"), "worker": testdata(t, "worker"),
		"retry script":        headers + "write_files: [{path: /run/kubeadm/kubeadm-join-config.yaml}]\nruncmd: [/usr/local/bin/kubeadm-bootstrap-script]" + removal,
		"flags only":          headers + "runcmd: [/usr/local/bin/kubeadm --v=5 join api.invalid:443]" + removal,
		"argument list":       headers + "runcmd: [[kubeadm, init]]" + removal,
		"own configuration":   headers + "write_files: [{path: /a, content: 'apiVersion: kubeadm.k8s.io/v1beta4'}]\nruncmd: [/opt/join.sh]" + removal,
		"compressed wrapper":  headers + "write_files: [{path: /a, encoding: gz+b64, content: " + gzipBase64(t, "kubeadm join") + "}]\nruncmd: [sh /a]" + removal,
		"program by variable": headers + "runcmd: ['$KUBEADM join']",
	} {
		for _, provider := range []string{kubeadmProvider, "WrapperConfig", ""} {
			if config, err := Check([]byte(data), provider); config == nil || err != nil {
				t.Errorf("%s from %q: %v", name, provider, err)
			}
		}
	}
	if _, err := Check([]byte(headers+"runcmd: [/opt/join.sh]"), ""); err != nil {
		t.Errorf("a user's own script: %v", err)
	}
	if _, err := Check([]byte(`{"ignition": {}}`), kubeadmProvider); err == nil || !strings.Contains(err.Error(), "format to cloud-config") {
		t.Errorf("Ignition of a KubeadmConfig: got %v", err)
	}
}

func FuzzCheck(f *testing.F) {
	for _, tt := range foreignData {
		f.Add(tt.data)
	}
	f.Fuzz(func(t *testing.T, data string) {
		_, parseErr := Parse([]byte(data))
		if _, err := Check([]byte(data), kubeadmProvider); (err == nil) != (parseErr == nil) {
			t.Errorf("for a KubeadmConfig, Check gives %v and Parse %v", err, parseErr)
		}
		if config, err := Check([]byte(data), ""); (err == nil) != (config != nil) || err == nil && parseErr != nil {
			t.Errorf("Check gives %v, %v and Parse %v", config, err, parseErr)
		}
	})
}
