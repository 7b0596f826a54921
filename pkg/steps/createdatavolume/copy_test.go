package createdatavolume

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/steps/step"
)

// copying reports each progress 20 minutes after the one before, then succeeds.
func copying(progress ...string) []frame {
	script := []frame{{do: func(b *bench) {
		b.claim("DataVolume", "volume-uid", corev1.ClaimPending)
		b.api.Merge(claimPath, "metadata: {annotations: {cdi.kubevirt.io/cloneFallbackReason: No volume expansion is possible}}")
	}}}
	for _, p := range progress {
		script = append(script, frame{wait: 20 * time.Minute, volume: "status: {phase: CloneInProgress, progress: " + p + "}"})
	}
	return append(script, phase("Succeeded"))
}

func TestASlowCopyIsAwaited(t *testing.T) {
	newBench(t, copying("N/A", "N/A", "0.00%", "0.00%", "41.01%", "41.02%", "100.00%", "100.00%")...).expect(0, "")
}

func TestAStalledCopyFailsAndSaysWhyItIsACopy(t *testing.T) {
	for _, text := range []string{"has stayed at 41.01%", "No volume expansion is possible", "provisioning.timeout"} {
		newBench(t, copying("41.01%", "41.01%", "41.01%")...).expect(step.ExitInfra, text)
	}
}

// On LVMS or without a snapshot class, a copy is the StorageProfile's strategy and has no fallback reason.
func TestACopyByStrategyIsExplained(t *testing.T) {
	script := copying("41.01%", "41.01%", "41.01%")
	script[0].do = func(b *bench) {
		b.claim("DataVolume", "volume-uid", corev1.ClaimPending)
		b.api.Merge(claimPath, "{metadata: {annotations: {cdi.kubevirt.io/cloneType: copy}}, spec: {storageClassName: lvms-vg1}}")
	}
	newBench(t, script...).expect(step.ExitInfra, "cloneStrategy is copy for StorageProfile lvms-vg1")
}
