package broker

import (
	"context"
	"fmt"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"knative.dev/pkg/apis"
	duckv1 "knative.dev/pkg/apis/duck/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/runs"
)

// Stand-ins for the shipped Pipelines: params and results are theirs.
var (
	crcPipeline = shipped("provision-crc", "service", "source-namespace", "source-volume", "source-url")
	hcpPipeline = shipped("provision-hcp", "hosted-cluster", "serving-secret", "ssh-key", "release-image", "availability-policy", "replicas") + `
  - {name: cluster-network, type: string, default: 10.132.0.0/14}
  - {name: service-network, type: string, default: 172.31.0.0/16}
  - {name: api-publishing, type: string, default: LoadBalancer}`
)

func shipped(name string, params ...string) string {
	text := fmt.Sprintf(`
apiVersion: tekton.dev/v1
kind: Pipeline
metadata:
  name: %[1]s
  namespace: %[2]s
  annotations: {guestcluster.opdev.io/step-cluster-role: guestcluster-%[1]s}
spec:
  results:
  - {name: api-endpoint, value: $(tasks.boot.results.api-endpoint)}
  - {name: ocp-version, value: $(tasks.boot.results.ocp-version)}
  tasks:
  - name: boot
    taskSpec:
      results: [{name: api-endpoint, type: string}, {name: ocp-version, type: string}]
      steps: [{name: boot, image: example.org/boot, command: [boot]}]
  params:`, name, guestcluster.SystemNamespace)
	for _, param := range append(params, "instance", "namespace", "instance-uid", "api-host", "kubeconfig-secret", "identity-secret", "root-volume-size", "storage-class", "memory", "cores", "node-selector", "arch") {
		text += fmt.Sprintf("\n  - {name: %s, type: string}", param)
	}
	return text
}

// guestKeys makes the guest of a run and returns what its steps add to the
// kubeconfig Secret; nothing for a custom Pipeline.
func (p *Provisioner) guestKeys(ctx context.Context, run *pipelinev1.PipelineRun, act Act) (map[string][]byte, error) {
	switch {
	case param(run, runs.ParamHostedCluster) != "":
		return p.hostedKeys(ctx, run)
	case param(run, runs.ParamRootVolumeSize) != "":
		return p.machineKeys(ctx, run, act)
	}
	return nil, nil
}

func (p *Provisioner) machineKeys(ctx context.Context, run *pipelinev1.PipelineRun, act Act) (map[string][]byte, error) {
	uid, err := p.makeMachine(ctx, run.Namespace, param(run, runs.ParamService))
	if err != nil {
		return nil, err
	}
	if act.VMIUID != "" {
		uid = act.VMIUID
	}
	identity, err := p.server.Kube.CoreV1().Secrets(run.Namespace).Get(ctx, param(run, runs.ParamIdentitySecret), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return map[string][]byte{
		guestcluster.VMIUIDKey: []byte(uid), guestcluster.SSHHostKeyKey: []byte("ssh-ed25519 AAAA"),
		guestcluster.KubeadminPasswordKey: identity.Data[guestcluster.KubeadminPasswordKey],
	}, nil
}

// gather is the finally task of a run that failed: it fails too, after it has
// named its ConfigMap.
func (p *Provisioner) gather(ctx context.Context, run *pipelinev1.PipelineRun, act Act) ([]pipelinev1.ChildStatusReference, error) {
	if act.Gathered == "" {
		return nil, nil
	}
	isController := true
	taskRuns := p.server.Tekton.TektonV1().TaskRuns(run.Namespace)
	taskRun, err := taskRuns.Create(ctx, &pipelinev1.TaskRun{
		ObjectMeta: metav1.ObjectMeta{
			Name: run.Name + "-gather", Namespace: run.Namespace,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "tekton.dev/v1", Kind: "PipelineRun", Name: run.Name, UID: run.UID, Controller: &isController}},
		},
		Spec: pipelinev1.TaskRunSpec{TaskRef: &pipelinev1.TaskRef{Name: runs.TaskGather}},
	}, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	taskRun.Status.Conditions = duckv1.Conditions{{Type: apis.ConditionSucceeded, Status: corev1.ConditionFalse, Reason: "Failed", Message: `"step-gather" exited`}}
	taskRun.Status.Results = []pipelinev1.TaskRunResult{{Name: runs.ResultConfigMap, Type: pipelinev1.ResultsTypeString, Value: *pipelinev1.NewStructuredValues(act.Gathered)}}
	if _, err := taskRuns.UpdateStatus(ctx, taskRun, metav1.UpdateOptions{}); err != nil {
		return nil, err
	}
	return []pipelinev1.ChildStatusReference{{
		TypeMeta: runtime.TypeMeta{APIVersion: "tekton.dev/v1", Kind: "TaskRun"}, Name: taskRun.Name, PipelineTaskName: runs.TaskGather}}, nil
}
