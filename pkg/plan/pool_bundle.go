package plan

import (
	"cmp"
	"fmt"
	"time"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// BundleUsable says whether the bundle of a crc template lets instances be made.
// Bundle is nil when there is none yet: then it is to be made.
func BundleUsable(template *v1alpha1.ClusterTemplate, bundle *v1alpha1.CRCBundle) v1alpha1.Verdict {
	name := template.Bundle(v1alpha1.TypeCRC)
	not := func(reason v1alpha1.Reason, format string, args ...any) v1alpha1.Verdict {
		return v1alpha1.Verdict{Reason: reason, Message: "CRCBundle " + name + fmt.Sprintf(format, args...)}
	}
	switch {
	case bundle == nil:
		return not(v1alpha1.ReasonBundleNotReady, " is being created")
	case bundle.DeletionTimestamp != nil:
		return not(v1alpha1.ReasonBundleNotReady, " is being deleted and will be recreated: %s", bundle.ReadyMessage())
	case bundle.ReadyReason() == v1alpha1.ReasonBundleLost: // it says what to do
		return not(v1alpha1.ReasonBundleFailed, ": %s", bundle.ReadyMessage())
	case bundle.ReadyReason() == v1alpha1.ReasonBundleExpired && template.AllowExpiredBundle:
		return not(v1alpha1.ReasonBundleNotReady, " is waiting for spec.allowExpiredBundle: a pool sets it on a bundle that a pool created; otherwise ask a cluster administrator to set it")
	case bundle.ReadyReason() == v1alpha1.ReasonBundleExpired:
		return not(v1alpha1.ReasonBundleExpired, ": %s", bundle.ReadyMessage())
	case bundle.IsFailed() && bundle.Status.NextAttemptTime != nil:
		return not(v1alpha1.ReasonBundleFailed, " failed%s: %s", settingsOrigin(bundle), bundle.ReadyMessage())
	case bundle.IsFailed():
		return not(v1alpha1.ReasonBundleFailed, " failed%s: %s; correct the template, or ask a cluster administrator to fix the cause and run: kubectl delete crcbundle %s",
			settingsOrigin(bundle), bundle.ReadyMessage(), name)
	case !bundle.IsReady():
		return not(v1alpha1.ReasonBundleNotReady, " is being prepared%s: %s: %s", settingsOrigin(bundle), bundle.ReadyReason(), bundle.ReadyMessage())
	case template.StorageClassName != "" && bundle.Spec.StorageClassName != template.StorageClassName:
		return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonBundleStorageDiffers, Message: fmt.Sprintf(
			"CRCBundle %s has %s storage class and the pool asks for %s: clones may be slow", name,
			cmp.Or(bundle.Spec.StorageClassName, "the default"), template.StorageClassName)}
	}
	return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonNamespaceEnabled}
}

// WithBundleAge adds the state of the bundle's certificates to the verdict of
// BundleUsable or CloneSource. It only ever prevents new instances.
func WithBundleAge(verdict v1alpha1.Verdict, template *v1alpha1.ClusterTemplate, bundle *v1alpha1.CRCBundle, now time.Time) v1alpha1.Verdict {
	var built time.Time
	if bundle != nil && bundle.IsReady() && bundle.Status.BuildTime != nil {
		built = bundle.Status.BuildTime.Time
	}
	warning, expired := crcbundle.Check(template.CRCVersion, built, now)
	switch {
	case expired && !template.AllowExpiredBundle:
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonBundleExpired,
			Message: warning + ": use a newer template.crcVersion, or set template.allowExpiredBundle to try it anyway"}
	case warning == "" || !verdict.OK:
		return verdict
	case verdict.Message != "":
		warning += "; " + verdict.Message
	}
	return v1alpha1.Verdict{OK: true, Reason: v1alpha1.ReasonBundleOld, Message: warning}
}

func crcVersionProblem(template *v1alpha1.ClusterTemplate) string {
	if problem := crcbundle.VersionProblem(template.CRCVersion); problem != "" {
		return "template.crcVersion " + problem
	}
	if problem := crcbundle.PresetProblem(template.CRCPreset, template.CRCVersion, template.CRCArch); problem != "" {
		return "template.crcPreset " + problem
	}
	return ""
}

func bundlePresetProblem(spec *v1alpha1.CRCBundleSpec) string {
	if problem := crcbundle.PresetProblem(spec.Preset, spec.Version, spec.Arch); problem != "" {
		return "spec.preset " + problem
	}
	return ""
}

// withoutBundleOverride clears allowExpiredBundle beside crcVersion, where it
// only permits new instances: setting it must not replace the spares that work.
// Neither must spelling out the default preset.
func withoutBundleOverride(template v1alpha1.ClusterTemplate) v1alpha1.ClusterTemplate {
	if template.CRCVersion != "" {
		template.AllowExpiredBundle = false
	}
	if template.CRCPreset == v1alpha1.PresetOpenShift {
		template.CRCPreset = ""
	}
	return template
}
