package createdatavolume

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/step"
)

// transferring is a DataVolume with its condition Running. CDI counts a restart, and clears the error, when the container runs again.
func transferring(phase string, restarts int, status, reason, message string) frame {
	return frame{volume: fmt.Sprintf("status: {phase: %s, restartCount: %d, conditions: [{type: Running, status: '%s', reason: '%s', message: '%s'}]}",
		phase, restarts, status, reason, message)}
}

func importing(restarts int) frame {
	return transferring("ImportInProgress", restarts, "True", "Pod is running", "")
}

// cloning has the end of the source pod's log on the claim, and never on the DataVolume. It is empty while the pod runs.
func cloning(restarts int, log string) frame {
	f := transferring("CloneInProgress", restarts, map[bool]string{true: "True", false: "False"}[log == ""], "Pod is running", "")
	f.do = func(b *bench) {
		b.api.Put(claimPath, &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{
			"cdi.kubevirt.io/storage.sourceClonePodName":               "1234-source-pod",
			"cdi.kubevirt.io/storage.condition.source.running.message": log,
		}}})
	}
	return f
}

func TestAFailedTransferNamesItsCause(t *testing.T) {
	start := strings.Repeat("I1229 12:00:00.000000 10 clone-source.go:220] a line of the log\n", 30)
	hidden := transferring("CloneInProgress", 3, "False", "Pod is running", "")
	for name, tc := range map[string]struct {
		script []frame
		code   int
		texts  []string
	}{
		"an import whose error was cleared": {
			[]frame{transferring("ImportInProgress", 2, "False", "Error", "server answered 404"), importing(3)},
			step.ExitInfra, []string{"restarted 3 times: server answered 404;"}},
		"an import that is first seen while it runs": {
			[]frame{importing(3), transferring("ImportInProgress", 3, "False", "Error", "no route")},
			step.ExitInfra, []string{"restarted 3 times: no route;"}},
		"an image that is refused": {
			[]frame{transferring("ImportInProgress", 2, "False", "ImagePullFailed", "failed to pull image: unauthorized"), importing(3)},
			step.ExitInfra, []string{"failed to pull image: unauthorized", "template.pullSecretRef"}},
		"a private CA": {
			[]frame{transferring("ImportInProgress", 2, "False", "Error", "x509: certificate signed by unknown authority"), importing(3)},
			step.ExitInfra, []string{"unknown authority", "template.trustedCARef"}},
		"an importer that is killed": {
			[]frame{transferring("ImportInProgress", 2, "False", "OOMKilled", ""), importing(3)},
			step.ExitInfra, []string{"restarted 3 times: OOMKilled;", "podResourceRequirements",
				"spec.storage.workloadResourceRequirements", "spec.resourceRequirements.storageWorkloads"}},
		"a copy that is killed": {
			[]frame{transferring("CloneInProgress", 2, "False", "OOMKilled", "the end of its log"), hidden},
			step.ExitInfra, []string{"restarted 3 times: the end of its log; raise the memory limit in spec.config.podResourceRequirements"}},
		"a clone": {
			[]frame{cloning(2, start+"tar: disk.img: Read error: Input/output error"), cloning(3, "")},
			step.ExitInfra, []string{"Input/output error", "pod 1234-source-pod in namespace guestcluster-bundles"}},
		"a golden volume that only its group can read": {
			[]frame{cloning(0, start+"/usr/bin/tar: disk.img: Cannot open: Permission denied\n/usr/bin/tar: Exiting"), cloning(3, "")},
			step.ExitUser, []string{"Permission denied", "fsGroup", "kubectl delete crcbundle " + golden}},
		"a clone on CSI storage, whose cause CDI keeps to itself": {
			[]frame{hidden, {wait: 2 * time.Minute}},
			step.ExitInfra, []string{"CDI reports no cause", "kubectl -n guestcluster-bundles logs -l cdi.kubevirt.io=cdi-clone-source", "kubectl delete crcbundle " + golden}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, tc.script...)
			if strings.Contains(tc.script[0].volume, "Import") {
				b.step.SourceVolume, b.step.SourceURL = "", "https://files.example.com/crc.qcow2"
			}
			err := b.step.Run(t.Context())
			for _, text := range tc.texts {
				b.judge(err, tc.code, text)
			}
			// The controller keeps 700 bytes of a failure, with its own prefix.
			if strings.Contains(err.Error(), "Pod is running") || len(err.Error()) > 640 {
				t.Errorf("%d bytes: %v", len(err.Error()), err)
			}
		})
	}
}
