package plan

import (
	"cmp"
	"fmt"

	"opdev.io/guestcluster/internal/base/objectname"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// referencesProblem finds a name that no object can have. It skips the fields that a type ignores,
// because such a pool provisions whatever they contain.
func referencesProblem(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	problem := referenceProblem("trustedCARef", t.TrustedCARef)
	switch {
	case kind == v1alpha1.TypeCRC, kind == v1alpha1.TypeHCP:
		return cmp.Or(problem, vmReferencesProblem(kind, t))
	case t.Host != nil:
		return cmp.Or(problem, referenceProblem("host.manifestsRef", t.Host.ManifestsRef))
	case kind == v1alpha1.TypePod:
		return cmp.Or(problem, referenceProblem("pullSecretRef", t.PullSecretRef), podReferencesProblem(t.Pod))
	}
	return problem
}

func vmReferencesProblem(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	problem := cmp.Or(
		referenceProblem("pullSecretRef", t.PullSecretRef),
		referenceProblem("hcpWorkerSSHKeyRef", t.HCPWorkerSSHKeyRef),
		referenceProblem("idmsRef", t.IDMSRef),
	)
	if t.Bundle(kind) == "" {
		problem = cmp.Or(problem, referenceProblem("bundleSSHKeyRef", t.BundleSSHKeyRef))
	}
	if t.StorageClassName != "" {
		problem = cmp.Or(problem, objectname.Problem("template.storageClassName", t.StorageClassName))
	}
	return problem
}

func podReferencesProblem(t *v1alpha1.PodTemplate) string {
	if t == nil {
		return ""
	}
	problem := referenceProblem("pod.manifestsRef", t.ManifestsRef)
	if t.Files != nil {
		problem = cmp.Or(problem, filesProblem("pod.files", *t.Files))
	}
	if t.Nodes != nil {
		for n, node := range *t.Nodes {
			problem = cmp.Or(problem, filesProblem(fmt.Sprintf("pod.nodes[%d].files", n), node.Files))
		}
	}
	return problem
}

func filesProblem(field string, files []v1alpha1.NodeFile) (problem string) {
	for _, file := range files {
		problem = cmp.Or(problem, referenceProblem(field, cmp.Or(file.SecretRef, file.ConfigMapRef)))
	}
	return problem
}

func referenceProblem(field string, ref *v1alpha1.LocalReference) string {
	if ref == nil {
		return ""
	}
	return objectname.Problem("template."+field, ref.Name)
}
