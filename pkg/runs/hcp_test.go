package runs

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hcpPipeline declares what provision-hcp does.
func hcpPipeline() *pipelinev1.Pipeline {
	p := goodPipeline()
	p.Spec.Params = p.Spec.Params[:2]
	for _, name := range hcpParams {
		p.Spec.Params = append(p.Spec.Params, param(name, nil))
	}
	return p
}

func TestParamsOfHCP(t *testing.T) {
	const release = "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"
	memory, size := resource.MustParse("16Gi"), resource.MustParse("64Gi")
	named := instance()
	rows := map[string]struct {
		template v1alpha1.ClusterTemplate
		want     map[string]string
	}{
		"all by default": {v1alpha1.ClusterTemplate{ReleaseImage: release}, map[string]string{
			ParamAvailabilityPolicy: "SingleReplica", ParamReplicas: "1", ParamSSHKey: "", ParamRootVolumeSize: "32Gi", ParamStorageClass: "",
			ParamMemory: "14Gi", ParamCores: "4", ParamNodeSelector: "",
		}},
		"all given": {v1alpha1.ClusterTemplate{
			ReleaseImage: release, ControllerAvailabilityPolicy: "HighlyAvailable", NodePoolReplicas: 3, HCPWorkerSSHKeyRef: &v1alpha1.LocalReference{Name: "key"},
			Memory: &memory, RootVolumeSize: &size, Cores: 8, StorageClassName: "fast", VMNodeSelector: map[string]v1alpha1.LabelValue{"zone": "b"},
		}, map[string]string{
			ParamAvailabilityPolicy: "HighlyAvailable", ParamReplicas: "3", ParamSSHKey: "true", ParamRootVolumeSize: "64Gi", ParamStorageClass: "fast",
			ParamMemory: "16Gi", ParamCores: "8", ParamNodeSelector: "zone=b",
		}},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			run := build(t, func(in *Input) {
				in.Pipeline = hcpPipeline()
				in.Instance.Spec.Type, in.Instance.Spec.Template = v1alpha1.TypeHCP, row.template
			})
			for name, value := range map[string]string{
				ParamHostedCluster: named.HostedClusterName(), ParamServingSecret: named.ServingSecretName(), ParamReleaseImage: release, ParamArch: "amd64",
			} {
				row.want[name] = value
			}
			got := map[string]string{}
			for _, p := range run.Spec.Params[2:] {
				got[p.Name] = p.Value.StringVal
			}
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestHCPSettingsNeedTheirParams(t *testing.T) {
	for name, tt := range map[string]struct {
		hcp   v1alpha1.HCPTemplate
		value string
	}{
		"cluster-network": {v1alpha1.HCPTemplate{PodCIDR: "10.200.0.0/14"}, "10.200.0.0/14"},
		"service-network": {v1alpha1.HCPTemplate{ServiceCIDR: "172.29.0.0/16"}, "172.29.0.0/16"},
		"api-publishing":  {v1alpha1.HCPTemplate{APIPublishing: v1alpha1.PublishNodePort}, "NodePort"},
	} {
		t.Run(name, func(t *testing.T) {
			template, declaring := v1alpha1.ClusterTemplate{HCP: &tt.hcp}, hcpPipeline()
			declaring.Spec.Params = append(declaring.Spec.Params, pipelinev1.ParamSpec{Name: name, Default: pipelinev1.NewStructuredValues("default")})
			last := func(template v1alpha1.ClusterTemplate) string {
				params := build(t, func(in *Input) {
					in.Pipeline, in.Instance.Spec.Type, in.Instance.Spec.Template = declaring, v1alpha1.TypeHCP, template
				}).Spec.Params
				return params[len(params)-1].Name + "=" + params[len(params)-1].Value.StringVal
			}
			if Validate(v1alpha1.TypeHCP, hcpPipeline(), goodTasks(), &template) == nil {
				t.Error("a Pipeline that would ignore the field is accepted")
			}
			if got := last(template); got != name+"="+tt.value {
				t.Errorf("with the field, the last param is %s", got)
			}
			if got := last(v1alpha1.ClusterTemplate{HCP: &v1alpha1.HCPTemplate{}}); got != "arch=amd64" {
				t.Errorf("without the field, the run has %s", got)
			}
			own := map[string]v1alpha1.ParamValue{name: "own"}
			if got := last(v1alpha1.ClusterTemplate{Params: own}); got != name+"=own" {
				t.Errorf("with template.params, the last param is %s", got)
			}
			if template.Params = own; Validate(v1alpha1.TypeHCP, declaring, goodTasks(), &template) == nil {
				t.Error("template.params overrides the field")
			}
		})
	}
}

func TestALoadBalancerNeedsNoParam(t *testing.T) {
	template := &v1alpha1.ClusterTemplate{HCP: &v1alpha1.HCPTemplate{APIPublishing: v1alpha1.PublishLoadBalancer}}
	if err := Validate(v1alpha1.TypeHCP, hcpPipeline(), goodTasks(), template); err != nil {
		t.Error(err)
	}
}
