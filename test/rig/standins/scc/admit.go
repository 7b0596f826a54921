package scc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

// Annotation names the SCC that admitted a pod.
const Annotation = "openshift.io/scc"

// admit returns the pod with the defaults of the first usable SCC that accepts it
// (sccadmission/admission.go, Admit; sccmatching/matcher.go, AssignSecurityContext).
func admit(
	constraints []constraint, pod *corev1.Pod, operation admissionv1.Operation, usable func(name string) (bool, error),
) (*corev1.Pod, error) {
	var refusals []string
	for _, c := range constraints {
		allowed, err := usable(c.name)
		if err != nil {
			return nil, err
		}
		candidate, problems := pod.DeepCopy(), []string{"not usable by user or serviceaccount"}
		if allowed {
			c.setDefaults(candidate)
			problems = c.validate(candidate)
			if operation == admissionv1.Update && c.wouldChange(pod) {
				problems = append(problems, "its defaults would change the pod")
			}
		}
		if len(problems) == 0 {
			metav1.SetMetaDataAnnotation(&candidate.ObjectMeta, Annotation, c.name)
			return candidate, nil
		}
		refusals = append(refusals, "provider "+c.name+": "+strings.Join(problems, ", "))
	}
	return nil, fmt.Errorf("unable to validate against any security context constraint: [%s]", strings.Join(refusals, "; "))
}

// setDefaults follows sccmatching/provider.go, CreatePodSecurityContext.
func (c constraint) setDefaults(pod *corev1.Pod) {
	id, shared := firstID(pod.Namespace), cmp.Or(pod.Spec.SecurityContext, &corev1.PodSecurityContext{})
	pod.Spec.SecurityContext = shared
	if c.fixedFSGroup {
		shared.FSGroup = cmp.Or(shared.FSGroup, &id)
	}
	if c.seccomp != "" {
		shared.SeccompProfile = cmp.Or(shared.SeccompProfile, &corev1.SeccompProfile{Type: c.seccomp})
	}
	for _, list := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range list {
			list[i].SecurityContext = cmp.Or(list[i].SecurityContext, &corev1.SecurityContext{})
			c.setContainerDefaults(list[i].SecurityContext, shared, id)
		}
	}
}

// setContainerDefaults follows sccmatching/provider.go, CreateContainerSecurityContext.
func (c constraint) setContainerDefaults(s *corev1.SecurityContext, shared *corev1.PodSecurityContext, id int64) {
	user := cmp.Or(s.RunAsUser, shared.RunAsUser)
	if user == nil && c.user == mustRunAsRange {
		user, s.RunAsUser = &id, &id
	}
	nonRoot := ptr.Deref(user, 0) > 0 || user == nil && c.user == mustRunAsNonRoot
	if nonRoot && cmp.Or(s.RunAsNonRoot, shared.RunAsNonRoot) == nil {
		s.RunAsNonRoot = new(true)
	}
	if !c.allowEscalation {
		s.AllowPrivilegeEscalation = cmp.Or(s.AllowPrivilegeEscalation, new(false))
	}
	// capabilities/mustrunas.go, Generate.
	s.Capabilities = cmp.Or(s.Capabilities, &corev1.Capabilities{})
	for _, name := range c.requiredDrop {
		if !slices.Contains(s.Capabilities.Drop, name) {
			s.Capabilities.Drop = append(s.Capabilities.Drop, name)
		}
	}
}

type problems []string

func (p *problems) addIf(violated bool, format string, args ...any) {
	if violated {
		*p = append(*p, fmt.Sprintf(format, args...))
	}
}

// validate follows sccmatching/provider.go, ValidatePodSecurityContext.
func (c constraint) validate(pod *corev1.Pod) (found problems) {
	if c.privileged {
		return nil
	}
	id, spec := firstID(pod.Namespace), pod.Spec
	// Only the first ID of the range: sccmatching/matcher.go, getPreallocatedFSGroup.
	found.addIf(c.fixedFSGroup && *spec.SecurityContext.FSGroup != id, "fsGroup must be %d", id)
	found.addIf(c.refusesProfile(spec.SecurityContext.SeccompProfile), "the pod's seccomp profile is not allowed")
	found.addIf(spec.HostNetwork || spec.HostPID || spec.HostIPC, "host namespaces are not allowed")
	for _, v := range spec.Volumes {
		v.ConfigMap, v.CSI, v.DownwardAPI, v.EmptyDir = nil, nil, nil, nil
		v.Ephemeral, v.PersistentVolumeClaim, v.Projected, v.Secret = nil, nil, nil, nil
		found.addIf(v.VolumeSource != corev1.VolumeSource{}, "the type of volume %s is not allowed", v.Name)
	}
	for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, problem := range c.validateContainer(container, spec.SecurityContext, id) {
			found = append(found, container.Name+": "+problem)
		}
	}
	return found
}

// validateContainer follows sccmatching/provider.go, ValidateContainerSecurityContext.
func (c constraint) validateContainer(container corev1.Container, shared *corev1.PodSecurityContext, id int64) (found problems) {
	s := container.SecurityContext
	switch user := cmp.Or(s.RunAsUser, shared.RunAsUser); c.user {
	case mustRunAsRange: // user/mustrunasrange.go, Validate
		found.addIf(*user < id || *user >= id+rangeSize, "runAsUser %d is outside [%d, %d]", *user, id, id+rangeSize-1)
	case mustRunAsNonRoot: // user/nonroot.go, Validate
		found.addIf(ptr.Equal(user, new(int64(0))) || !*cmp.Or(s.RunAsNonRoot, shared.RunAsNonRoot), "root is not allowed")
	}
	found.addIf(c.refusesProfile(s.SeccompProfile), "the seccomp profile is not allowed")
	found.addIf(ptr.Deref(s.Privileged, false), "privileged is not allowed")
	found.addIf(!c.allowEscalation && *s.AllowPrivilegeEscalation, "privilege escalation is not allowed")
	for _, name := range s.Capabilities.Add { // capabilities/mustrunas.go, Validate
		found.addIf(name != c.allowedCapability, "capability %s may not be added", name)
	}
	for _, port := range container.Ports {
		found.addIf(port.HostPort != 0, "host ports are not allowed")
	}
	return found
}

// refusesProfile follows seccomp/strategy.go, validateProfile.
func (c constraint) refusesProfile(profile *corev1.SeccompProfile) bool {
	return !c.anyProfile && profile != nil && profile.Type != c.seccomp
}
