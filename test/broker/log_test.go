package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func (w *world) startLogged() *observer.ObservedLogs {
	core, logs := observer.New(zap.InfoLevel)
	broker.StartSet(w.t, w.config, broker.SetOptions{Namespace: w.namespace, Guests: w.guests, Log: zap.New(core).Sugar()})
	return logs
}

// logged waits for lines that begin with "kind reason: message", and checks the whole log.
func (w *world) logged(logs *observer.ObservedLogs, wanted ...string) {
	w.t.Helper()
	w.eventually("the log", func(context.Context) string {
		text := ""
		for _, entry := range logs.All() {
			fields := entry.ContextMap()
			if line := fmt.Sprint(entry.Message, fields); strings.Contains(line, broker.Canary) || entry.Message == "Reconcile succeeded" {
				w.t.Fatalf("unwanted line: %s", line)
			}
			if strings.HasPrefix(fmt.Sprint(fields["object"]), w.namespace+"/") {
				text += fmt.Sprintf("\n%s %s: %s", fields["kind"], fields["reason"], entry.Message)
			}
		}
		for _, want := range wanted {
			if !strings.Contains(text, "\n"+want) {
				return fmt.Sprintf("no %q in:%s", want, text)
			}
		}
		return ""
	})
}

func TestLogRecordsTheLifeOfALease(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, func(_, attempt string) broker.Act { return broker.Act{Cancel: attempt == "0"} })
		logs := w.startLogged()
		t.Cleanup(w.giveBack)
		w.pool(size(1, 0))
		holder := w.holder("ci")
		w.acquire("acquire", holder, nil, nil)
		_, i := w.bound(leaseOf(holder))
		w.release(leaseOf(holder))
		w.destroyed(i)
		w.logged(logs,
			"CustomRun LeaseCreated",
			"ClusterPool InstanceCreated: created instance pool-0",
			"ClusterInstance ChildCreated: created PipelineRun "+i.RunName(1),
			"ClusterInstance Preparing: PipelineRun "+i.RunName(0),
			"ClusterInstance "+string(v1alpha1.ReasonInstanceReady),
			"ClusterLease Releasing: spec.release was set",
			"ClusterLease InstanceDeleted", "ClusterLease AccessSecretDeleted", "ClusterLease Released",
			"ClusterInstance ChildDeleted: deleted Service ",
		)
		for _, write := range []string{"InstanceReserved", "InstanceClaimed", "AccessSecretCreated", string(v1alpha1.ReasonInstanceBound)} {
			if n := logs.FilterField(zap.String("kind", "ClusterLease")).FilterField(zap.String("reason", write)).Len(); n != 1 {
				t.Errorf("%d lines for %s, want 1", n, write)
			}
		}
	})
}

func TestLogRecordsWhoUsedACluster(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		logs := w.startLogged()
		t.Cleanup(w.giveBack)
		w.pool(size(1, 0))
		w.lease("job", func(s *v1alpha1.ClusterLeaseSpec) { s.RequestedBy, s.HolderRef = "alice", w.holder("nightly") })
		lease, _ := w.bound("job")
		w.logged(logs, "ClusterLease InstanceBound: "+lease.Status.BoundMessage()+`; requested by "alice"; held by PipelineRun nightly`)
	})
}

func TestLogRecordsTheLifeOfAHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newHostWorld(t, broker.NewLab(t), nil)
		logs := w.startLogged()
		t.Cleanup(w.deleteAll)
		w.leased(hostA)
		w.release("job")
		w.logged(logs, "Host HostCreated", "HostInventory ChildCreated: created PipelineRun", "HostInventory ChildDeleted: deleted PipelineRun",
			"Host HostReserved", "Host HostClaimed", "Host HostReleased", "Host ChildCreated: created PipelineRun")
	})
}
