package capi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/test/rigtest"
)

var core = schema.GroupVersion{Group: "cluster.x-k8s.io", Version: "v1beta2"}

// Machine has the fields of Cluster API's Machine that show what it read from the provider.
type Machine struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct{ ProviderID, FailureDomain string }
	Status            struct {
		NodeRef    struct{ Name string }
		Addresses  []corev1.NodeAddress
		Conditions []metav1.Condition
	}
}

// Infrastructure returns the copy of the SSHMachine's condition Ready, or an empty one.
func (m Machine) Infrastructure() metav1.Condition {
	return *cmp.Or(meta.FindStatusCondition(m.Status.Conditions, "InfrastructureReady"), &metav1.Condition{})
}

// Ready includes the health of the Node. Cluster API writes the conditions before the spec and
// the rest of the status, so only the nodeRef shows that the other fields are as new.
func (m Machine) Ready() bool {
	return m.DeletionTimestamp == nil && m.Status.NodeRef.Name != "" && meta.IsStatusConditionTrue(m.Status.Conditions, "Ready")
}

func (m Machine) String() string {
	if m.Ready() {
		return fmt.Sprintf("%s: Ready as Node %s, %s", m.Name, m.Status.NodeRef.Name, m.Spec.ProviderID)
	}
	return strings.TrimSpace(fmt.Sprintf("%s: %s %s", m.Name, m.Infrastructure().Reason, m.Infrastructure().Message))
}

// Machines lists the Machines by name, so control planes come first.
func (c *Cluster) Machines(ctx context.Context) ([]Machine, error) {
	data, err := c.Rig.Kube.Discovery().RESTClient().Get().AbsPath("apis", core.String(), "namespaces", c.Pool.Namespace, "machines").DoRaw(ctx)
	if err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	var list struct{ Items []Machine }
	err = json.Unmarshal(data, &list)
	return list.Items, err
}

// Wait logs the Machines' changes until done is true. A failed bootstrap is an error.
func (c *Cluster) Wait(ctx context.Context, what string, done func([]Machine) bool) (all []Machine, err error) {
	if c.logged == nil {
		c.logged = map[string]string{}
	}
	err = rigtest.Wait(ctx, what, Timeout, func(ctx context.Context) (bool, string, error) {
		if all, err = c.Machines(ctx); err != nil {
			return false, "", err
		}
		for _, m := range all {
			if strings.HasSuffix(m.Infrastructure().Reason, "Failed") && m.DeletionTimestamp == nil {
				return false, "", fmt.Errorf("%w: %s", rigtest.ErrFailed, m)
			}
			if state := m.String(); c.logged[m.Name] != state && m.Infrastructure().Reason != "" {
				c.logged[m.Name] = state
				c.Log(state)
			}
		}
		return done(all), fmt.Sprint(all), nil
	})
	return all, err
}

// WaitReady waits for exactly count Machines, all Ready and none of them named in replaced.
func (c *Cluster) WaitReady(ctx context.Context, count int, replaced ...string) ([]Machine, error) {
	return c.Wait(ctx, fmt.Sprint(count, " Ready Machines"), func(all []Machine) bool {
		return len(all) == count && !slices.ContainsFunc(all, func(m Machine) bool { return !m.Ready() || slices.Contains(replaced, m.Name) })
	})
}
