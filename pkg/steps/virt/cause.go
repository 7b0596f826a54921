package virt

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	cdiv1 "kubevirt.io/containerized-data-importer-api/pkg/apis/core/v1beta1"

	"opdev.io/guestcluster/pkg/steps/step"
)

// CDI sets these on the claim of a clone, unless its storage is CSI (pkg/controller/clone-controller.go).
const (
	sourcePodAnnotation = "cdi.kubevirt.io/storage.sourceClonePodName"
	// sourceLogAnnotation is the end of that pod's log while the pod is not running.
	sourceLogAnnotation = "cdi.kubevirt.io/storage.condition.source.running.message"
)

// maxSourceLog leaves room for the advice in an instance's failure.
const maxSourceLog = 200

// cause remembers why a transfer failed. CDI clears the error when it restarts the container and counts the restart.
type cause struct {
	// reported is the last error of the DataVolume, which never has that of a clone's source pod.
	reported             string
	sourcePod, sourceLog string
	// outOfMemory is set if the last error was a kill for lack of memory.
	outOfMemory bool
}

func (d *Disks) followCause(ctx context.Context, volume *cdiv1.DataVolume) {
	running := condition(volume, cdiv1.DataVolumeRunning)
	if podFailed(running) {
		d.cause.reported = cmp.Or(running.Message, running.Reason)
		d.cause.outOfMemory = strings.Contains(running.Reason, "OOMKilled")
	}
	if volume.Status.Phase != cdiv1.CloneInProgress || running.Status != corev1.ConditionFalse {
		return
	}
	claim, err := d.Claims.Get(ctx, volume.Name)
	if err != nil {
		return // best effort: it only explains
	}
	d.cause.sourcePod = claim.Annotations[sourcePodAnnotation]
	if log := claim.Annotations[sourceLogAnnotation]; log != "" && !strings.HasPrefix(log, "Clone Complete") {
		d.cause.sourceLog = log
	}
}

// podFailed knows the reasons of the kubelet and of CDI. For a clone, CDI may join two of them.
func podFailed(running cdiv1.DataVolumeCondition) bool {
	return running.Status == corev1.ConditionFalse &&
		(strings.Contains(running.Reason, "Error") || strings.Contains(running.Reason, "OOMKilled") || running.Reason == "ImagePullFailed")
}

// text is empty while no error has been seen.
func (c cause) text() string {
	log := strings.Join(strings.Fields(c.sourceLog), " ")
	if len(log) > maxSourceLog {
		log = "..." + strings.ToValidUTF8(log[len(log)-maxSourceLog:], "")
	}
	return cmp.Or(log, Brief(c.reported))
}

func (c cause) unreadableSource(volume *cdiv1.DataVolume) bool {
	return clonedFrom(volume) != nil && strings.Contains(c.sourceLog, "Cannot open: Permission denied")
}

func (c cause) unreadable(volume *cdiv1.DataVolume) Trouble {
	source := clonedFrom(volume)
	return Trouble{Kind: "unreadable", Code: step.ExitUser, Text: fmt.Sprintf(
		"CDI cannot read golden volume %s/%s: %s; a volume from an earlier release is readable only where the storage applies fsGroup: %s",
		source.Namespace, source.Name, c.text(), prepareAgain(source))}
}

// restarted waits for the next error if it has seen none.
func (c cause) restarted(volume *cdiv1.DataVolume) Trouble {
	t := Trouble{Kind: "restarts", Code: step.ExitInfra, Text: fmt.Sprintf("DataVolume %s: its transfer was restarted %d times: %s; %s",
		volume.Name, volume.Status.RestartCount, cmp.Or(c.text(), "CDI reports no cause"), c.advice(volume))}
	if c.text() == "" {
		t.Grace = flap
	}
	return t
}

func (c cause) advice(volume *cdiv1.DataVolume) string {
	switch source := clonedFrom(volume); {
	case c.outOfMemory:
		return "raise the memory limit in spec.config.podResourceRequirements of the CDI object, " +
			"or in HyperConverged's spec.storage.workloadResourceRequirements (v1) " +
			"or spec.resourceRequirements.storageWorkloads (v1beta1)"
	case source != nil && c.sourcePod != "":
		return fmt.Sprintf("check the storage, and the log of CDI's pod %s in namespace %s", c.sourcePod, source.Namespace)
	case source != nil:
		return fmt.Sprintf("during the next clone, run: kubectl -n %s logs -l cdi.kubevirt.io=cdi-clone-source; if it shows Permission denied, %s",
			source.Namespace, prepareAgain(source))
	case strings.Contains(c.reported, "unknown authority"):
		return "add the server's CA to the ConfigMap of template.trustedCARef"
	case strings.Contains(c.reported, "failed to pull image"):
		return "check template.releaseImage, and the registry's login in the Secret of template.pullSecretRef"
	}
	return "check the source and the size of the disk"
}

func prepareAgain(source *cdiv1.DataVolumeSourcePVC) string {
	return "ask a cluster administrator to prepare it again with: kubectl delete crcbundle " + source.Name
}

// clonedFrom is nil for an import.
func clonedFrom(volume *cdiv1.DataVolume) *cdiv1.DataVolumeSourcePVC {
	if volume.Spec.Source == nil {
		return nil
	}
	return volume.Spec.Source.PVC
}
