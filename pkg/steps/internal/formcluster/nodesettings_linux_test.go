package formcluster

import (
	"context"
	"fmt"
	"testing"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestKubeadmDoesNotStartWithoutThePathsOfThePatches(t *testing.T) {
	dir, p := t.TempDir(), newProvisioner()
	var err error
	p.cluster, err = kubeadm.New(&v1alpha1.HostTemplate{KubeadmPatches: fmt.Sprintf(`
{kind: ClusterConfiguration, apiServer: {extraVolumes: [{hostPath: %[1]s, pathType: Directory}, {hostPath: %[1]s, pathType: File}]}}
---
{kind: JoinConfiguration, patches: {directory: %[1]s/patches}}`, dir)})
	if err != nil {
		t.Fatal(err)
	}
	shell := shellFunc(func(ctx context.Context, c sshconn.Command) (string, error) {
		if c.Script != pathsScript {
			t.Errorf("%s has started", c.Name)
			return "", nil
		}
		return runLocally(ctx, c)
	})
	pod := &node{role: v1alpha1.HostRoleControlPlane, pod: "a", facts: &sshhost.Facts{}, shell: shell}
	wantError(t, p.kubeadmInit(t.Context(), pod, initWhole), step.ExitUser, "apiServer.extraVolumes names "+dir+", which does not exist as a File; add it to template.pod.files")
	host := &node{role: v1alpha1.HostRoleWorker, index: 1, shell: shell}
	wantError(t, p.join(t.Context(), host, nil), step.ExitUser, "patches.directory names "+dir+"/patches, which does not exist as a Directory; create it on each host")
}
