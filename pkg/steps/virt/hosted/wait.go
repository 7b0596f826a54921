package hosted

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// Wait tells where things stand and says when one has been wrong for too long.
type Wait struct {
	// Timeout is the step's. Beyond an hour, it lengthens every grace in proportion.
	Timeout time.Duration

	log      virt.Log
	patience virt.Patience
	graces   graces
	last     string
}

// NewWait tells its progress to out.
func NewWait(out io.Writer, now func() time.Time) *Wait {
	return &Wait{log: virt.Log{Out: out, Now: now}, patience: virt.Patience{Now: now}}
}

// Say tells where a thing stands that needs no patience.
func (w *Wait) Say(topic, text string) { w.log.Say(topic, text) }

// For tells a state and returns ErrAgain while it is tolerated.
func (w *Wait) For(topic string, s State) error {
	w.log.Wait(topic, s.Said, s.Text)
	w.last, w.patience.Timeout = s.Text, w.Timeout
	if err := w.patience.Bear(s.Trouble); err != nil {
		return err
	}
	return step.ErrAgain
}

// ForControlPlane shows why a HostedCluster is not available. It returns ErrAgain, or the error that ends the wait.
func (w *Wait) ForControlPlane(cluster *hyperv1.HostedCluster) error {
	return w.during(controlPlane, cluster, nil)
}

// ForNodes is ForControlPlane for a NodePool that lacks healthy nodes.
func (w *Wait) ForNodes(cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool) error {
	return w.during(nodes, cluster, pool)
}

// ForRelease is ForControlPlane for a release that is not installed yet.
func (w *Wait) ForRelease(cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool) error {
	return w.during(release, cluster, pool)
}

// ForAPI is ForControlPlane for a finished cluster whose API does not answer.
func (w *Wait) ForAPI(cluster *hyperv1.HostedCluster) error { return w.during(guestAPI, cluster, nil) }

func (w *Wait) during(p phase, cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool) error {
	a := assess(p, cluster, pool)
	shown := a.shown()
	w.last = shown.Text
	if shown.Said != "" {
		w.log.Wait(string(p), shown.Said, shown.Text)
	}
	return cmp.Or(w.graces.expired(a, w.log.Now(), w.Timeout), step.ErrAgain)
}

// Explain adds to the error of a wait that ctx ended what was waited for.
func (w *Wait) Explain(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil {
		return err
	}
	if w.last != "" {
		err = &step.Error{Code: step.ExitCode(err), Err: fmt.Errorf("%w; %s", err, w.last)}
	}
	return limit.AtDeadline(ctx, err)
}
