//go:build integration

package stored

import (
	"os"
	"path/filepath"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/loadimage"
	releasestep "opdev.io/guestcluster/pkg/steps/release"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/internal/broker"
)

// endRunsInFinally continues a run whose finally task has released its lease, and one that has outlived its lease.
func endRunsInFinally(pools, ci Namespace, _ *broker.Guests) {
	pools.Patch("ClusterPool/demo-pool", "spec: {paused: true}")
	ci.RequireDeferredRelease("deferred", func() { succeed(ci, "deferred") })
	ended := ci.LeaseOf("ended")
	requireCauseFromLoadImage(ci, ended)
	ci.ReuseEndedLease(ended, pools, "demo-pool")
}

// requireCauseFromLoadImage gives the step the Secret of an ended lease, from which it must read the cause.
func requireCauseFromLoadImage(ci Namespace, lease string) {
	secret, err := shared.Kube.CoreV1().Secrets(ci.Name).Get(ci.T.Context(), lease+"-access", metav1.GetOptions{})
	ci.must(err)
	folder := ci.T.TempDir()
	file := filepath.Join(folder, guestcluster.KubeconfigKey)
	ci.must(os.WriteFile(file, secret.Data[guestcluster.KubeconfigKey], 0o600))
	var log strings.Builder
	code := loadimage.Command().Main(ci.T.Context(), []string{
		"--kubeconfig-file=" + file, "--images=./app.tar", "--source-dir=" + folder,
		"--plain-http=false", "--dockerconfig-dir=", "--registry-ca-dir=",
	}, &log)
	want := "lease " + ci.Name + "/" + lease + " has ended: Released"
	if code != step.ExitUser || !strings.Contains(log.String(), want) {
		ci.T.Errorf("load-image has exited with %d and %q, want %d and %q", code, &log, step.ExitUser, want)
	}
}

// releaseRemoteLease runs the release step for a run in another cluster. The lease has no holderRef,
// so only its annotation tells the step that the lease belongs to this run.
func releaseRemoteLease(pools, ci Namespace, _ *broker.Guests) {
	tenant := ci
	tenant.Name = strings.TrimSuffix(ci.Name, "-ci") + "-tenant"
	releaser := releasestep.Releaser{
		Holder: lessee.Holder{
			Remote: true, Namespace: ci.Name,
			PipelineRun: "remote", PipelineRunUID: tenant.Get("PipelineRun/remote", "{.metadata.uid}"),
		},
		Leases: shared.Guest.GuestclusterV1alpha1().ClusterLeases(ci.Name), Progress: ci.T.Output(), Pause: step.Backoff(),
	}
	ci.must(releaser.Run(ci.T.Context()))
	ci.RequireReleased(tenant.LeaseOf("remote"))
	pools.Await("ClusterInstance", names, "")
}

// succeed acts as Tekton at the end of a PipelineRun.
func succeed(ci Namespace, name string) {
	client := shared.Tekton.TektonV1().PipelineRuns(ci.Name)
	run, err := client.Get(ci.T.Context(), name, metav1.GetOptions{})
	ci.must(err)
	broker.SetRun(run, corev1.ConditionTrue, pipelinev1.PipelineRunReasonSuccessful.String(), "done")
	_, err = client.UpdateStatus(ci.T.Context(), run, metav1.UpdateOptions{})
	ci.must(err)
}
