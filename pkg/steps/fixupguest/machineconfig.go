package fixupguest

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const machineAPI = "/apis/machineconfiguration.openshift.io/v1/"

type machinePool struct {
	Spec, Status struct {
		Configuration struct{ Name string }
		Conditions    []metav1.Condition
	}
}

type machineSpec struct {
	Config struct {
		Passwd struct{ Users []keyUser }
	}
}

// waitForMachineConfig reads the files first: once they are written, the pool
// is not updated until the reboot that they may need is over.
func (f *fixup) waitForMachineConfig(ctx context.Context) error {
	filesErr := f.checkEgressFiles(ctx)
	if err := f.checkPool(ctx); err != nil {
		return err
	}
	return filesErr
}

func (f *fixup) checkPool(ctx context.Context) error {
	pool, err := get[machinePool](ctx, f, machineAPI+"machineconfigpools/master")
	if err != nil {
		return err
	}
	for _, kind := range []string{"RenderDegraded", "NodeDegraded"} {
		if c := meta.FindStatusCondition(pool.Status.Conditions, kind); c != nil && c.Status == metav1.ConditionTrue {
			return fmt.Errorf("MachineConfigPool master is %s: %.400s", kind, c.Message)
		}
	}
	current, wanted := pool.Status.Configuration.Name, pool.Spec.Configuration.Name
	if current != wanted || !meta.IsStatusConditionTrue(pool.Status.Conditions, "Updated") {
		return fmt.Errorf("MachineConfigPool master is updating from %.100s to %.100s", current, wanted)
	}
	config, err := get[withSpec[machineSpec]](ctx, f, machineAPI+"machineconfigs/"+current)
	if err != nil {
		return err
	}
	for _, user := range config.Spec.Config.Passwd.Users {
		if slices.ContainsFunc(user.Keys, func(key string) bool { return f.isOurs([]byte(key)) }) {
			return nil
		}
	}
	return fmt.Errorf("MachineConfigPool master runs %.100s, which lacks the instance's SSH key", current)
}
