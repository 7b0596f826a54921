package check

import (
	"context"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"opdev.io/guestcluster/internal/cli/kubeapi"
)

const (
	initContainers = "Tekton's init containers"
	// tektonSizes is a key of Tekton's ConfigMap config-defaults.
	tektonSizes = "default-container-resource-requirements"
)

// initContainer tries an admitted pod with a container like the one that Tekton adds, which has no resources by default.
func (c *checker) initContainer(ctx context.Context, pod *corev1.Pod) {
	prepare := *pod.Spec.Containers[0].DeepCopy()
	prepare.Name, prepare.Resources = "prepare", corev1.ResourceRequirements{}
	pod.Spec.InitContainers = []corev1.Container{prepare}
	refusal := c.dryRun(ctx, pod)
	if refusal == nil {
		c.initSecurityContext(ctx, pod)
		return
	}
	severity := Warn
	if c.tektonMaySizeContainers(ctx) {
		severity = Note
	}
	c.judgePod(initContainers, refusal, severity, "a container without resources is refused; add a LimitRange with defaults, or set Tekton's "+tektonSizes, "")
}

// tektonMaySizeContainers is also true if Tekton's defaults cannot be read.
func (c *checker) tektonMaySizeContainers(ctx context.Context) bool {
	return slices.ContainsFunc(tektonNamespaces, func(namespace string) bool {
		defaults, err := kubeapi.Get[corev1.ConfigMap](ctx, c.client, kubeapi.ConfigMaps, namespace, "config-defaults")
		return !apierrors.IsNotFound(err) && (err != nil || defaults.Data[tektonSizes] != "")
	})
}

// initSecurityContext takes a pod that is admitted if its init container has the security context of a step, and tries
// it with the one that Tekton's flags give it. On OpenShift, the user's own SCCs would decide that trial.
func (c *checker) initSecurityContext(ctx context.Context, pod *corev1.Pod) {
	flags, _ := c.findTektonConfigMap(ctx, "feature-flags")
	if flags == nil || c.served(ctx, securityConstraints) == nil {
		return
	}
	version := ""
	info, _ := c.findTektonConfigMap(ctx, "pipelines-info")
	if info != nil {
		version = info.Data["version"]
	}
	flag, prepare := missingSecurityFlag(flags.Data, version), &pod.Spec.InitContainers[0]
	switch flag {
	case securityFlag:
		prepare.SecurityContext = nil
	case readOnlyFlag:
		prepare.SecurityContext.ReadOnlyRootFilesystem = nil
	default:
		return
	}
	refusal := c.dryRun(ctx, pod)
	if refusal != nil {
		advice := "they are refused while Tekton's " + flag + " is off; the fix affects all TaskRuns"
		c.judgePod(initContainers, refusal, Fail, advice, c.setTektonFlag(ctx, flags.Namespace, flag, true))
	}
}

// missingSecurityFlag returns the first of Tekton's two flags that is known to be off, or is empty.
func missingSecurityFlag(flags map[string]string, tektonVersion string) string {
	_, isSet := flags[securityFlag]
	_, err := utilversion.ParseGeneric(tektonVersion)
	readOnly, _ := strconv.ParseBool(flags[readOnlyFlag])
	switch {
	case !isSet && err != nil: // The default depends on the version.
	case !setsSecurityContext(flags, tektonVersion):
		return securityFlag
	case !readOnly:
		return readOnlyFlag
	}
	return ""
}
