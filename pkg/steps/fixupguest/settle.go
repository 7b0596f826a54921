package fixupguest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// goodLooks is how often in a row the operators must look well.
const goodLooks = 3

// progressingLimit is how long the step waits for operators that are Available but Progressing.
const progressingLimit = 15 * time.Minute

func (f *fixup) waitForNode(ctx context.Context) error {
	var list corev1.NodeList
	err := f.within(ctx, func(api *guest.API) error { return api.Get(ctx, "/api/v1/nodes", &list) })
	if err != nil {
		return err
	}
	if len(list.Items) == 0 {
		return fmt.Errorf("the kubelet has not registered its node; %s", f.approved.text())
	}
	for _, node := range list.Items {
		if why := notReady(&node); why != "" {
			return fmt.Errorf("node %s is not Ready: %.300s; %s", node.Name, why, f.approved.text())
		}
		if err := f.checkNodeLease(ctx, node.Name); err != nil {
			return fmt.Errorf("node %s: %w; %s", node.Name, err, f.approved.text())
		}
	}
	return nil
}

func notReady(node *corev1.Node) string {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			if c.Status == corev1.ConditionTrue {
				return ""
			}
			return c.Reason + " " + c.Message
		}
	}
	return "its kubelet has not posted a status"
}

// operator is a ClusterOperator as far as it matters here.
type operator struct {
	named
	Status struct {
		Conditions []struct {
			Type    string `json:"type"`
			Status  string `json:"status"`
			Reason  string `json:"reason"`
			Message string `json:"message"`
		} `json:"conditions"`
	} `json:"status"`
}

// is the status of a condition, "" without it.
func (o *operator) is(kind string) string {
	for _, c := range o.Status.Conditions {
		if c.Type == kind {
			return c.Status
		}
	}
	return ""
}

func (o *operator) message(kind string) string {
	for _, c := range o.Status.Conditions {
		if c.Type == kind {
			return fmt.Sprintf("%s %.200s", c.Reason, c.Message)
		}
	}
	return ""
}

// trouble says what keeps an operator from being settled, "" when it is.
func (o *operator) trouble() string {
	switch {
	case o.is("Available") != "True":
		return "not Available"
	case o.is("Progressing") == "True":
		return "Progressing"
	}
	return ""
}

// waitForOperators wants several good looks in a row: after a roll-out the
// operators take turns. It looks at its own pace and starts over when broken off.
func (f *fixup) waitForOperators(ctx context.Context) error {
	var last error
	f.progressingUntil = f.Now().Add(progressingLimit)
	for good := 0; good < goodLooks; {
		err, pause := f.checkCluster(ctx), f.Settle
		switch {
		case step.Final(err):
			return err
		case sleep.Ended(ctx):
			return step.Interrupted(ctx, last)
		case err == nil:
			good++
		default:
			good, last, pause = 0, err, min(f.Poll, f.Settle)
			f.say(err)
		}
		if good < goodLooks && !step.Pause(ctx, pause) {
			return step.Interrupted(ctx, last)
		}
	}
	return nil
}

// checkCluster repeats the earlier checks: a later roll-out or reboot can undo them.
func (f *fixup) checkCluster(ctx context.Context) error {
	for _, check := range []func(context.Context) error{f.lookAtOperators, f.checkAPIServices, f.checkRevision, f.checkPool, f.waitForNode, f.waitForPods} {
		if err := check(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (f *fixup) lookAtOperators(ctx context.Context) error {
	var list struct{ Items []operator }
	err := f.within(ctx, func(api *guest.API) error { return api.Get(ctx, operatorObject, &list) })
	if err != nil {
		return err
	}
	var troubled []string
	overdue := !f.Now().Before(f.progressingUntil)
	for _, o := range list.Items {
		trouble := o.trouble()
		tolerated := trouble == "Progressing" && overdue
		if trouble != "" && !tolerated {
			troubled = append(troubled, o.Name+" ("+trouble+")")
			continue
		}
		f.printCondition(&o, "Progressing")
		f.printCondition(&o, "Degraded")
	}
	switch {
	case len(list.Items) == 0:
		return fmt.Errorf("there are no cluster operators")
	case len(troubled) > 0:
		return fmt.Errorf("%d of %d operators are not stable: %.600s", len(troubled), len(list.Items), strings.Join(troubled, ", "))
	}
	return nil
}

// printCondition prints a true condition of an Available operator once. Degraded is no reason to wait: a failed
// image pruner, for example, leaves its operator Degraded until the next night.
func (f *fixup) printCondition(o *operator, kind string) {
	line := fmt.Sprintf("operator %s is Available but %s", o.Name, kind)
	if o.is(kind) == "True" && !slices.Contains(f.printed, line) {
		f.printed = append(f.printed, line)
		fmt.Fprintf(f.out, "%s: %s\n", line, o.message(kind))
	}
}

// say prints an error when it differs from the last one.
func (f *fixup) say(err error) {
	if text := err.Error(); text != f.said {
		f.said = text
		fmt.Fprintln(f.out, text)
	}
}
