package runs

import (
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
)

// BootstrapMachine is the Pipeline that turns a host into the node of a Cluster API Machine.
const BootstrapMachine = "bootstrap-machine"

// MachineFailure explains why a bootstrap-machine run failed.
func MachineFailure(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) string {
	return "PipelineRun " + run.Name + ": " + strings.TrimPrefix(Failure(run, taskRuns).Message, hint(ExitUser))
}

// BindBootstrapData mounts a Machine's bootstrap Secret, so the run needs no permission on Secrets.
func BindBootstrapData(run *pipelinev1.PipelineRun, secret string) {
	run.Spec.Workspaces = append(run.Spec.Workspaces, pipelinev1.WorkspaceBinding{
		Name: hostjob.BootstrapWorkspace, Secret: &corev1.SecretVolumeSource{SecretName: secret},
	})
}
