package plan

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostAction is the effect of one annotation.
type HostAction struct {
	Annotation string
	// Host is a copy without the annotation, with its effect.
	Host *v1alpha1.Host
	// Refused says why the annotation changes nothing.
	Refused error
}

// Action applies the first of an administrator's annotations; nil if the Host has none.
func (f HostFacts) Action() *HostAction {
	for _, key := range hostjob.Annotations() {
		value, ok := f.Host.Annotations[key]
		if !ok {
			continue
		}
		a := &HostAction{Annotation: key, Host: f.Host.DeepCopy()}
		delete(a.Host.Annotations, key)
		switch value = strings.TrimSpace(value); key {
		case guestcluster.RecheckAnnotation:
			switch {
			case !hostIsFree(f.Host):
				a.Refused = fmt.Errorf("the host is %s, and only free hosts are checked", f.State().Phase)
			case f.Host.Spec.Drain:
				a.Refused = errors.New("the host is drained, and is checked when it is uncordoned")
			default:
				a.Host.Status.LastCheck = nil
			}
		case guestcluster.AcceptHostKeyAnnotation:
			a.Refused = f.acceptKey(a.Host, value)
		default:
			a.Refused = f.requestReset(a.Host, key, value)
		}
		return a
	}
	return nil
}

// problem is what the last run reported, if it is the cause of the current state.
func (f HostFacts) problem() v1alpha1.HostProblem {
	return hostjob.ReportedProblem(f.Host, f.State().Reason)
}

func (f HostFacts) acceptKey(h *v1alpha1.Host, fingerprint string) error {
	p := f.problem()
	switch presented := keyFingerprint(p.PresentedKey); {
	case presented == "":
		return errors.New("the host reports no changed key")
	case presented != fingerprint:
		return fmt.Errorf("the value is not the fingerprint of the presented key, %s", presented)
	case p.Bastion:
		h.Spec.BastionHostKey = p.PresentedKey
	default:
		h.Spec.HostKey = p.PresentedKey
	}
	if h.Spec.Reset != nil {
		h.RequestReset(h.Spec.Reset.Mode)
	}
	return nil
}

func (f HostFacts) requestReset(h *v1alpha1.Host, annotation, value string) error {
	state, found, differences := f.State(), f.problem().Claim, f.problem().DifferencesID
	acceptable := annotation == guestcluster.AcceptStateAnnotation && differences != "" && h.Spec.Reset != nil
	switch known := value != "" && value == h.Spec.MachineID; {
	case hostReady(f.Host) == nil:
		// The annotation answers no state that this object has shown, so it may be as old as a backup.
		return errors.New("the Host has no status yet, so it may have been restored with this annotation; " +
			"annotate it again if you still want that")
	case acceptable && value == differences:
		repeatReset(h)
		h.Spec.Reset.AcceptedDifferences = differences
		return nil
	case acceptable && !known:
		return fmt.Errorf("the value is neither the ID of the reported differences, %q, nor the host's machine-id, %q", differences, h.Spec.MachineID)
	case !known:
		return fmt.Errorf("the value is not the host's machine-id, %q", h.Spec.MachineID)
	case state.Phase != v1alpha1.HostQuarantined && found == nil:
		return fmt.Errorf("the host is %s (%s); it must be Quarantined, or occupied by an earlier Guestcluster claim", state.Phase, state.Reason)
	case annotation == guestcluster.RetryResetAnnotation:
		if h.Spec.Reset == nil || state.Reason == v1alpha1.ReasonConsumerLost {
			return fmt.Errorf("no consumer released this host; %s destroys its cluster", guestcluster.ForceResetAnnotation)
		}
		repeatReset(h)
		return nil
	}
	if found != nil {
		if claimant := f.claimant(found); claimant != "" {
			return errors.New("the claim on the machine belongs to " + claimant)
		}
		h.Spec.Claim = found
	}
	if annotation == guestcluster.ForceResetAnnotation {
		h.RequestReset(v1alpha1.HostResetForce)
	} else {
		h.RequestReset(v1alpha1.HostResetAcceptState)
	}
	return nil
}

// repeatReset keeps a forced reset forced. It does not repeat an acceptance.
func repeatReset(h *v1alpha1.Host) {
	mode := v1alpha1.HostResetNormal
	if h.Spec.Reset.Mode == v1alpha1.HostResetForce {
		mode = v1alpha1.HostResetForce
	}
	h.RequestReset(mode)
}

// keyFingerprint is what ssh-keygen -l prints for a key in authorized_keys format; empty for other text.
func keyFingerprint(key string) string {
	fields := strings.Fields(key)
	if len(fields) < 2 {
		return ""
	}
	blob, err := base64.StdEncoding.DecodeString(fields[1])
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(blob)
	return "SHA256:" + base64.RawStdEncoding.EncodeToString(sum[:])
}
