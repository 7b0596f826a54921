package broker

import (
	"regexp"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// DeprovisionPipeline is a valid deprovision Pipeline in the controller's namespace.
const DeprovisionPipeline = "delete-it"

// HookPipeline is the manifest of a Pipeline that is valid for setup and for deprovisioning.
func HookPipeline(namespace, name string) string {
	return `
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: ` + name + `, namespace: ` + namespace + `}
spec:
  params:
  - {name: kubeconfig-secret, type: string}
  - {name: flavour, type: string, default: plain}
  tasks:
  - name: boot
    taskSpec:
      steps: [{name: boot, image: example.org/boot, command: [boot]}]`
}

var hookSuffix = regexp.MustCompile(`-(setup-|deprovision-)\d+$`)

// hookOf is "setup-" or "deprovision-", and empty for a provisioning run. Scripts see it before the attempt.
func hookOf(run metav1.Object) string {
	if m := hookSuffix.FindStringSubmatch(run.GetName()); m != nil {
		return m[1]
	}
	return ""
}

// externalCluster is what the runs of an instance have done, whatever its status says.
type externalCluster struct {
	exists, setUp bool
	// active are its unfinished provisioning and setup runs.
	active map[string]bool
}

// seeHookRun: 8, deprovisioning overlaps no other run and has its state.
func (a *Audit) seeHookRun(run *pipelinev1.PipelineRun, gone bool) {
	owner := metav1.GetControllerOf(run)
	if owner == nil || a.instances[owner.UID] == nil {
		return
	}
	i, c := a.instances[owner.UID], a.external[owner.UID]
	active := !gone && !run.IsDone() && run.DeletionTimestamp == nil
	if c.active == nil {
		c.active = map[string]bool{}
	}
	switch hook := hookOf(run); {
	case hook == "deprovision-":
		c.exists = c.exists && !run.IsSuccessful()
		if active && (len(c.active) > 0 || a.secrets[i.Namespace+"/"+i.StateSecretName()] == nil) {
			a.breach("8: run %s lacks its state Secret, or overlaps %v", run.Name, c.active)
		}
	case active:
		c.active[run.Name], c.exists = true, true
	default:
		delete(c.active, run.Name)
		c.setUp = c.setUp || (hook != "" && run.IsSuccessful())
	}
	a.external[owner.UID] = c
}

// seeHooks: 3, Ready follows the setup; 8, nothing outside outlives the instance.
func (a *Audit) seeHooks(i *v1alpha1.ClusterInstance, gone bool) {
	c := a.external[i.UID]
	if i.IsReady() && i.Spec.Template.Setup != nil && !c.setUp {
		a.breach("3: instance %s is Ready before its setup succeeded", i.Name)
	}
	if !gone || i.Spec.Provisioning == nil {
		return
	}
	required := i.Spec.Provisioning.DeprovisionPipeline != "" && i.Annotations[guestcluster.SkipDeprovisionAnnotation] != string(i.UID)
	if required && c.exists {
		a.breach("8: instance %s is gone, its external cluster leaks", i.Name)
	}
	if a.secrets[i.Namespace+"/"+i.StateSecretName()] != nil {
		a.breach("8: instance %s is gone, its state Secret is left", i.Name)
	}
}
