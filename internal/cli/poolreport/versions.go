package poolreport

import (
	"context"
	"fmt"
	"runtime"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/internal/version"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// installed has the fields in which the objects of versionSources keep a version. Each object has one of them.
type installed struct {
	GitVersion string
	Data       map[string]string
	Spec       struct{ Template corev1.PodTemplateSpec }
	Status     struct {
		Desired                                  struct{ Version string }
		ObservedKubeVirtVersion, ObservedVersion string
	}
	Items []installed
}

func (i installed) version() string {
	text := i.GitVersion + i.Data["version"] + i.Data["server-version"] +
		i.Status.Desired.Version + i.Status.ObservedKubeVirtVersion + i.Status.ObservedVersion
	for _, container := range i.Spec.Template.Spec.Containers {
		text += container.Image + " "
	}
	for _, item := range i.Items {
		text += item.version() + " "
	}
	return strings.TrimSpace(text)
}

var versionSources = []struct{ name, path string }{
	{"Controller", "/apis/apps/v1/namespaces/" + guestcluster.SystemNamespace + "/deployments/" + optin.Controller},
	{"Kubernetes", "/version"},
	{"OpenShift", "/apis/config.openshift.io/v1/clusterversions/version"},
	{"Tekton", "/api/v1/namespaces/tekton-pipelines/configmaps/pipelines-info"},
	{"Tekton of OpenShift", "/api/v1/namespaces/openshift-pipelines/configmaps/pipelines-info"},
	{"KubeVirt", "/apis/kubevirt.io/v1/kubevirts"},
	{"CDI", "/apis/cdi.kubevirt.io/v1beta1/cdis"},
	{"HyperShift", "/api/v1/namespaces/hypershift/configmaps/supported-versions"},
}

// versions leaves out what is not installed.
func (r *reporter) versions(ctx context.Context) {
	text := fmt.Sprintf("Plugin: %s %s %s/%s\n", version.String(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
	for _, source := range versionSources {
		request := r.api.Get().AbsPath(source.path).SetHeader("Accept", "application/json")
		found, err := kubeapi.Decode[installed](ctx, request, "read the version of "+source.name)
		if !apierrors.IsNotFound(err) {
			r.Missing("versions.txt", err)
		}
		if found.version() != "" {
			text += source.name + ": " + found.version() + "\n"
		}
	}
	r.Text("versions.txt", text)
}
