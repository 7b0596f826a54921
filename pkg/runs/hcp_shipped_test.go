package runs

import (
	"path/filepath"
	"slices"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The Pipeline that ships keeps the contract, but for images that ko has not
// built yet, and wants all that is filled for it.
func TestShippedProvisionHCPKeepsTheContract(t *testing.T) {
	pipeline, tasks, root := &pipelinev1.Pipeline{}, map[string]*pipelinev1.Task{}, filepath.Join("..", "..")
	read(t, filepath.Join(root, "pipelines", "provision-hcp.yaml"), pipeline)
	for _, task := range slices.Concat(pipeline.Spec.Tasks, pipeline.Spec.Finally) {
		found := &pipelinev1.Task{}
		read(t, filepath.Join(root, "tasks", task.TaskRef.Name+".yaml"), found)
		tasks[found.Name] = found
	}
	if err := Validate(v1alpha1.TypeHCP, pipeline, tasks, &v1alpha1.ClusterTemplate{}); err != nil {
		t.Error(err)
	}
	settings := &v1alpha1.HCPTemplate{PodCIDR: "10.200.0.0/14", ServiceCIDR: "172.29.0.0/16", APIPublishing: v1alpha1.PublishNodePort}
	if err := Validate(v1alpha1.TypeHCP, pipeline, tasks, &v1alpha1.ClusterTemplate{HCP: settings}); err != nil {
		t.Error(err)
	}
	for name, want := range map[string]string{"cluster-network": topology.DefaultHCPPodCIDR, "service-network": topology.DefaultHCPServiceCIDR, "api-publishing": "LoadBalancer"} {
		hasDefault := slices.ContainsFunc(pipeline.Spec.Params, func(p pipelinev1.ParamSpec) bool { return p.Name == name && p.Default.StringVal == want })
		passed := slices.ContainsFunc(pipeline.Spec.Tasks[0].Params, func(p pipelinev1.Param) bool { return p.Name == name && p.Value.StringVal == "$(params."+name+")" })
		if !hasDefault || !passed {
			t.Errorf("param %s: has the default %s: %t; is passed on: %t", name, want, hasDefault, passed)
		}
	}
	for _, name := range hcpParams {
		if !slices.ContainsFunc(pipeline.Spec.Params, func(p pipelinev1.ParamSpec) bool { return p.Name == name }) {
			t.Errorf("param %q is filled for nobody", name)
		}
	}
}
