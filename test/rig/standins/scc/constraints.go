// Package scc simulates OpenShift's admission of pods by security context
// constraints (SCCs), the ServiceAccount that OpenShift Pipelines adds to each
// namespace, and each account's registry login. Sources without a repository are in
// openshift/apiserver-library-go, pkg/securitycontextconstraints.
package scc

import (
	"hash/crc32"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

type userStrategy int

const (
	runAsAny userStrategy = iota
	mustRunAsRange
	mustRunAsNonRoot
)

// constraint has the simulated fields of a SecurityContextConstraints object.
type constraint struct {
	name string
	// privileged allows everything.
	privileged bool
	user       userStrategy
	// fixedFSGroup is the fsGroup strategy MustRunAs.
	fixedFSGroup bool
	// seccomp is the only allowed profile and the default. If empty, no profile may be set.
	seccomp corev1.SeccompProfileType
	// anyProfile is the wildcard in seccompProfiles, which allows every profile and sets no default.
	anyProfile        bool
	allowEscalation   bool
	allowedCapability corev1.Capability
	requiredDrop      []corev1.Capability
}

// constraints are ordered by priority, then the most restrictive first (util/sort/bypriority.go).
var constraints = []constraint{
	// tektoncd/operator, cmd/openshift/operator/kodata/openshift/00-prereconcile/openshift-pipelines-scc.yaml: priority 10.
	{name: "pipelines-scc", user: runAsAny, fixedFSGroup: true, allowedCapability: "SETFCAP", requiredDrop: []corev1.Capability{"MKNOD"}},
	// openshift/cluster-kube-apiserver-operator, bindata/bootkube/scc-manifests: no priority.
	// restricted-v3 is left out: it admits only pods with hostUsers: false.
	{name: "restricted-v2", user: mustRunAsRange, fixedFSGroup: true, seccomp: corev1.SeccompProfileTypeRuntimeDefault,
		allowedCapability: "NET_BIND_SERVICE", requiredDrop: []corev1.Capability{"ALL"}},
	{name: "nonroot-v2", user: mustRunAsNonRoot, seccomp: corev1.SeccompProfileTypeRuntimeDefault,
		allowedCapability: "NET_BIND_SERVICE", requiredDrop: []corev1.Capability{"ALL"}},
	{name: "nonroot", user: mustRunAsNonRoot, allowEscalation: true, requiredDrop: []corev1.Capability{"KILL", "MKNOD", "SETUID", "SETGID"}},
	{name: "privileged", privileged: true, allowEscalation: true},
	// KubeVirt defines this in pkg/virt-operator/resource/generate/components/scc.go. Here it allows everything,
	// because the simulated launcher is privileged. It is last, so that it takes no pod from the SCC privileged.
	{name: "kubevirt-controller", privileged: true, allowEscalation: true},
}

// A namespace with the label modeLabel=anySeccomp has the pipelines-scc of Tekton's operator 0.82.1 and later.
const (
	modeLabel  = "rig.guestcluster.opdev.io/scc"
	anySeccomp = "any-seccomp"
)

// constraintsFor returns the SCCs of a namespace with the given value of modeLabel.
func constraintsFor(mode string) []constraint {
	all := slices.Clone(constraints)
	// Commit 87dd8de54 of tektoncd/operator adds seccompProfiles: ['*'] to pipelines-scc, and changes nothing else.
	all[0].anyProfile = mode == anySeccomp
	return all
}

const rangeSize = 10_000

// firstID starts a namespace's range of user and group IDs. OpenShift allocates
// it in an annotation; here it follows from the name.
func firstID(namespace string) int64 {
	return 1_000_000_000 + rangeSize*int64(crc32.ChecksumIEEE([]byte(namespace))%100_000)
}
