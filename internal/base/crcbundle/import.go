package crcbundle

import (
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const importSuffix = "-import"

// ImportCAName names the ConfigMap with the certificates that the import of an instance's disk trusts; empty if it has none.
func ImportCAName(i *v1alpha1.ClusterInstance) string {
	if i.Bundle() != "" || i.Spec.Template.TrustedCARef == nil {
		return ""
	}
	return i.DerivedName() + importSuffix
}

// ImportLoginName names the Secret with the login for the registry of an instance's disk; empty if the disk is in none.
func ImportLoginName(i *v1alpha1.ClusterInstance) string {
	if i.Bundle() != "" || !strings.HasPrefix(i.Spec.Template.ReleaseImage, "docker://") {
		return ""
	}
	return i.DerivedName() + importSuffix
}
