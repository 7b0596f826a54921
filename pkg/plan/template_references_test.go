package plan

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestMalformedNamesInATemplate(t *testing.T) {
	for name, tt := range map[string]struct {
		kind v1alpha1.ClusterType
		// field is empty if the type ignores the name.
		template, field string
	}{
		"a CA":                  {v1alpha1.TypeCustom, "trustedCARef: {name: NAME}", "trustedCARef"},
		"crc's pull secret":     {v1alpha1.TypeCRC, "pullSecretRef: {name: NAME}", "pullSecretRef"},
		"hcp's pull secret":     {v1alpha1.TypeHCP, "pullSecretRef: {name: NAME}", "pullSecretRef"},
		"a pod's pull secret":   {v1alpha1.TypePod, "pullSecretRef: {name: NAME}", "pullSecretRef"},
		"the key of a disk":     {v1alpha1.TypeCRC, "bundleSSHKeyRef: {name: NAME}", "bundleSSHKeyRef"},
		"the key of workers":    {v1alpha1.TypeHCP, "hcpWorkerSSHKeyRef: {name: NAME}", "hcpWorkerSSHKeyRef"},
		"a mirror set":          {v1alpha1.TypeHCP, "idmsRef: {name: NAME}", "idmsRef"},
		"a StorageClass":        {v1alpha1.TypeCRC, "storageClassName: NAME", "storageClassName"},
		"the hosts' manifests":  {v1alpha1.TypeHost, "host: {manifestsRef: {name: NAME}}", "host.manifestsRef"},
		"the pods' manifests":   {v1alpha1.TypePod, "pod: {manifestsRef: {name: NAME}}", "pod.manifestsRef"},
		"a file of all nodes":   {v1alpha1.TypePod, "pod: {files: [{configMapRef: {name: NAME}}]}", "pod.files"},
		"a file of one node":    {v1alpha1.TypePod, "pod: {nodes: [{files: [{secretRef: {name: NAME}}]}]}", "pod.nodes"},
		"a key beside a bundle": {v1alpha1.TypeCRC, "crcVersion: 4.22.7, bundleSSHKeyRef: {name: NAME}", ""},
		"a custom pool's names": {v1alpha1.TypeCustom, "pullSecretRef: {name: NAME}, storageClassName: NAME", ""},
	} {
		for object, valid := range map[string]bool{"a.b-c": true, "secret/a": false, "a%20b": false, "..": false, "My_Name": false} {
			var template v1alpha1.ClusterTemplate
			err := yaml.UnmarshalStrict([]byte("{"+strings.ReplaceAll(tt.template, "NAME", `"`+object+`"`)+"}"), &template)
			if err != nil {
				t.Fatal(err)
			}
			got := TemplateProblem(tt.kind, &template)
			if valid || tt.field == "" {
				if got != "" {
					t.Errorf("%s named %s: got %q, want no problem", name, object, got)
				}
			} else if !strings.HasPrefix(got, "template."+tt.field) || !strings.Contains(got, object) {
				t.Errorf("%s named %s: got %q, want the field and the name", name, object, got)
			}
		}
	}
}
