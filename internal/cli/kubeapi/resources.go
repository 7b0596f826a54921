package kubeapi

import (
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var tekton = schema.GroupVersion{Group: "tekton.dev", Version: "v1"}

// Resources of Guestcluster, Tekton and Kubernetes.
var (
	Pools       = v1alpha1.SchemeGroupVersion.WithResource("clusterpools")
	Leases      = v1alpha1.SchemeGroupVersion.WithResource("clusterleases")
	Instances   = v1alpha1.SchemeGroupVersion.WithResource("clusterinstances")
	Bundles     = v1alpha1.SchemeGroupVersion.WithResource("crcbundles")
	Hosts       = v1alpha1.SchemeGroupVersion.WithResource("hosts")
	Inventories = v1alpha1.SchemeGroupVersion.WithResource("hostinventories")

	Pipelines    = tekton.WithResource("pipelines")
	PipelineRuns = tekton.WithResource("pipelineruns")
	Tasks        = tekton.WithResource("tasks")
	TaskRuns     = tekton.WithResource("taskruns")

	ConfigMaps      = corev1.SchemeGroupVersion.WithResource("configmaps")
	Namespaces      = corev1.SchemeGroupVersion.WithResource("namespaces")
	Pods            = corev1.SchemeGroupVersion.WithResource("pods")
	Quotas          = corev1.SchemeGroupVersion.WithResource("resourcequotas")
	Secrets         = corev1.SchemeGroupVersion.WithResource("secrets")
	ServiceAccounts = corev1.SchemeGroupVersion.WithResource("serviceaccounts")
	RoleBindings    = rbacv1.SchemeGroupVersion.WithResource("rolebindings")

	ClusterRoles        = rbacv1.SchemeGroupVersion.WithResource("clusterroles")
	ClusterRoleBindings = rbacv1.SchemeGroupVersion.WithResource("clusterrolebindings")
)
