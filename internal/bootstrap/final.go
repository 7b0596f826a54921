package bootstrap

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/base/manifest"
)

// Admission plugins give their cause only as text.
var (
	// violation matches Pod Security and a LimitRange.
	violation = regexp.MustCompile(`violates PodSecurity|(minimum|maximum) \S+ usage per |limit to request ratio per `)
	// storageLimit matches an object that the API server accepts, but that is too large for etcd or for etcd's client.
	storageLimit = regexp.MustCompile(`etcdserver: request is too large|trying to send message larger than max`)
	missing      = map[string]*regexp.Regexp{
		"Namespace":      regexp.MustCompile(`^namespaces "(.+)" not found`),
		"ServiceAccount": regexp.MustCompile(`serviceaccount "(.+)" not found`),
		"PriorityClass":  regexp.MustCompile(`no PriorityClass with name (\S+) was found`),
		"RuntimeClass":   regexp.MustCompile(`RuntimeClass "(.+)" not found`),
	}
)

// invalid reports whether the API server has refused an object for its content or its size.
func invalid(err error) bool {
	tooLarge := apierrors.IsRequestEntityTooLargeError(err) || storageLimit.MatchString(err.Error())
	return tooLarge || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// cannotHeal reports whether an object that is not invalid will fail whatever else is applied.
func cannotHeal(o manifest.Object, err error) bool {
	return apierrors.IsMethodNotSupported(err) ||
		apierrors.IsForbidden(err) && violation.MatchString(err.Error()) ||
		errors.Is(err, errUnserved) && !canHaveCRD(o)
}

// lacksPrerequisite reports whether an object fails for lack of another that is not among the manifests.
// Only a program in the cluster can still create that.
func (m *Manifests) lacksPrerequisite(o manifest.Object, err error) bool {
	for kind, pattern := range missing {
		if name := pattern.FindStringSubmatch(err.Error()); name != nil {
			return !manifest.Has(m.all, kind, name[1])
		}
	}
	// A quota needs requests or limits, for which a LimitRange can have defaults.
	if strings.Contains(err.Error(), "failed quota: ") {
		return !slices.ContainsFunc(m.all, func(other manifest.Object) bool { return other.Kind == "LimitRange" })
	}
	if !errors.Is(err, errUnserved) {
		return false
	}
	if m.crdKinds == nil {
		m.crdKinds = manifest.ServedKinds(m.all)
	}
	return !m.crdKinds[o.GroupVersionKind()]
}
