package rigtest

import (
	"context"
	"fmt"
	"regexp"
)

// WorkloadService is the DNS name that examples/workload-pipeline.yaml calls.
const WorkloadService = "web.example-workload.svc.cluster.local"

var workloadAnswer = regexp.MustCompile(regexp.QuoteMeta(WorkloadService) + ` answered from nodes (\S+) and (\S+)`)

// WorkloadNodes returns the two nodes that answered in a run of examples/workload-pipeline.yaml.
func (r *Rig) WorkloadNodes(ctx context.Context, namespace, run string) ([]string, error) {
	log, err := r.Exec(ctx, "", "kubectl", "logs", "-n", namespace, "-c", "step-report", "-l", "tekton.dev/pipelineTask=test,tekton.dev/pipelineRun="+run)
	if err != nil {
		return nil, err
	}
	match := workloadAnswer.FindStringSubmatch(log)
	if match == nil || match[1] == match[2] {
		return nil, fmt.Errorf("the log of PipelineRun %s does not name two nodes:\n%s", run, log)
	}
	return match[1:], nil
}
