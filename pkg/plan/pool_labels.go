package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Platform is the version, without a leading v, and the architecture of clusters. What is not known is empty.
type Platform struct{ Version, Architecture string }

// TemplatePlatform is what a template says about its clusters.
func TemplatePlatform(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) Platform {
	p := Platform{Version: t.OCPVersion}
	switch {
	case kind == v1alpha1.TypeCRC:
		p = Platform{cmp.Or(t.CRCVersion, p.Version), cmp.Or(t.CRCArch, v1alpha1.DefaultArch)}
	case kind == v1alpha1.TypeHCP:
		p = Platform{cmp.Or(imageVersion(t.ReleaseImage), p.Version), v1alpha1.DefaultArch}
	case t.Pod != nil:
		p = Platform{cmp.Or(imageVersion(t.Pod.Image), p.Version), string(t.VMNodeSelector[corev1.LabelArchStable])}
	case t.Host != nil:
		p.Version = string(t.Host.KubernetesVersion)
	}
	p.Version = strings.TrimPrefix(p.Version, "v")
	return p
}

// HostPlatform has an architecture if all inspected hosts that the template selects have the same.
func HostPlatform(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) Platform {
	p := Platform{Version: strings.TrimPrefix(string(HostVersion(t, inventory)), "v")}
	request, err := newHostRequest(t, inventory)
	if err != nil {
		return p
	}
	var architectures []string
	for _, h := range hosts {
		selects := func(n hostNeed) bool { return n.selects(h) }
		if h.Status.NodeInfo != nil && slices.ContainsFunc(request.needs, selects) {
			architectures = append(architectures, h.Status.NodeInfo.Architecture)
		}
	}
	if len(slices.Compact(architectures)) == 1 {
		p.Architecture = architectures[0]
	}
	return p
}

// imageVersion is the tag of an image if that is a version. OpenShift's tags end in an architecture.
func imageVersion(image string) string {
	image, _, _ = strings.Cut(image, "@")
	_, tag, _ := strings.Cut(image[strings.LastIndexByte(image, '/')+1:], ":")
	for _, suffix := range []string{"-multi", "-x86_64", "-aarch64"} {
		tag = strings.TrimSuffix(tag, suffix)
	}
	if tag = strings.TrimPrefix(tag, "v"); minorVersion(tag) == "" || len(tag) > 63 {
		return ""
	}
	return tag
}

// minorVersion is 4.22 for 4.22.7, and empty for a text that does not begin with two numbers.
func minorVersion(version string) string {
	numbers, _, _ := strings.Cut(version, "-")
	parts := strings.Split(numbers, ".")
	if len(parts) < 2 || parts[0] == "" || parts[1] == "" || strings.Trim(parts[0]+parts[1], "0123456789") != "" {
		return ""
	}
	return parts[0] + "." + parts[1]
}

// platformKeys are the labels that a change of the template can change.
var platformKeys = []string{guestcluster.PoolVersionLabel, guestcluster.PoolMinorVersionLabel, guestcluster.PoolArchLabel, guestcluster.PoolDistributionLabel}

// namesOKD recognizes OKD's repositories and versions, such as okd/scos-release and 4.20.0-okd-scos.1.
func namesOKD(text string) bool {
	return slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("/:@-_.", r) }), "okd")
}

// distribution is empty for a type that can provide any.
func distribution(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	_, release, _ := strings.Cut(t.ReleaseImage, "/")
	switch kind {
	case v1alpha1.TypeCRC:
		return string(cmp.Or(t.CRCPreset, v1alpha1.PresetOpenShift))
	case v1alpha1.TypeHCP:
		if namesOKD(release) || namesOKD(t.OCPVersion) {
			return string(v1alpha1.PresetOKD)
		}
		return string(v1alpha1.PresetOpenShift)
	case v1alpha1.TypeHost, v1alpha1.TypePod:
		return "kubernetes"
	}
	return ""
}

func (p Platform) labels(distribution string) labels.Set {
	set := labels.Set{
		guestcluster.PoolVersionLabel: p.Version, guestcluster.PoolMinorVersionLabel: minorVersion(p.Version),
		guestcluster.PoolArchLabel: p.Architecture, guestcluster.PoolDistributionLabel: distribution,
	}
	maps.DeleteFunc(set, func(_, value string) bool { return value == "" })
	return set
}

// PoolLabels are what a poolSelector is matched against. The template goes before the status, which lags behind an edit.
func PoolLabels(pool *v1alpha1.ClusterPool) labels.Set {
	p := TemplatePlatform(pool.Spec.Type, &pool.Spec.Template)
	set := Platform{cmp.Or(p.Version, pool.Status.Version), cmp.Or(p.Architecture, pool.Status.Architecture)}.labels(distribution(pool.Spec.Type, &pool.Spec.Template))
	set[guestcluster.PoolTypeLabel] = string(pool.Spec.Type)
	maps.Copy(set, pool.Labels)
	return set
}

// Selects reports whether a lease's poolSelector matches the labels of a pool. An invalid one matches nothing.
func Selects(l *v1alpha1.ClusterLease, poolLabels labels.Set) bool {
	selector, err := poolselector.Compile(l.Spec.PoolSelector)
	return err == nil && selector.Matches(poolLabels)
}

// Accepts reports whether a lease takes an instance of a pool that it matches. One that was made from an older template
// must match by its LabelRecord. Without a record, it must have the distribution, version and architecture that the lease selects.
func Accepts(l *v1alpha1.ClusterLease, i *v1alpha1.ClusterInstance, currentHash string) bool {
	if l.Spec.PoolSelector == nil || !IsStale(i, currentHash) {
		return true
	}
	selector, err := poolselector.Compile(l.Spec.PoolSelector)
	if err != nil {
		return false
	}
	if record := i.Annotations[guestcluster.PoolLabelsAnnotation]; record != "" {
		return selector.Matches(recordedLabels(record))
	}
	p := TemplatePlatform(i.Spec.Type, &i.Spec.Template)
	p.Version = cmp.Or(p.Version, strings.TrimPrefix(i.Status.OCPVersion, "v"))
	own := p.labels(distribution(i.Spec.Type, &i.Spec.Template))
	requirements, _ := selector.Requirements()
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool {
		return slices.Contains(platformKeys, r.Key()) && !r.Matches(own)
	})
}

// selectorProblem says why a lease's poolSelector can match nothing; empty if it is valid or has been served.
func selectorProblem(l *v1alpha1.ClusterLease) string {
	if l.Spec.PoolSelector == nil || l.Status.InstanceRef != nil {
		return ""
	}
	if _, err := poolselector.Compile(l.Spec.PoolSelector); err != nil {
		return "spec.poolSelector is invalid: " + quote(err.Error())
	}
	return ""
}

// MayMatch reports whether a lease may use a pool that it matches, or that is too new to have its version and architecture in its status.
func MayMatch(l *v1alpha1.ClusterLease, pool *v1alpha1.ClusterPool, namespaceLabels map[string]string, now time.Time) bool {
	isNew := len(pool.Status.Conditions) == 0 && now.Sub(pool.CreationTimestamp.Time) < statusGrace
	return pool.DeletionTimestamp == nil && NamespaceAllowed(pool, l.Namespace, namespaceLabels).OK && (isNew || Selects(l, PoolLabels(pool)))
}
