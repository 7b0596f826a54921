// Package bootstrap starts a temporary control plane from static pods, waits
// for the permanent one, and tears the temporary one down. See docs/reference/cluster-bootstrap.md.
package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

// Stage is one part of the sequence.
type Stage string

// The stages, in the order of a late tear-down. Those that do not apply are omitted.
const (
	StageStarting         Stage = "StartingTemporaryControlPlane"
	StagePods             Stage = "WaitingForPods"
	StageControlPlane     Stage = "WaitingForControlPlane"
	StageDelay            Stage = "WaitingForLoadBalancer"
	StageReportingSuccess Stage = "ReportingSuccess"
	StageTearDownEvent    Stage = "WaitingForTearDownEvent"
	StageManifests        Stage = "CreatingManifests"
	StageReportingFinish  Stage = "ReportingFinish"
	StageHandingOver      Stage = "HandingOver"
	StageTearingDown      Stage = "TearingDown"
	StageDone             Stage = "Done"
)

var (
	// ErrTimeout marks a wait that reached its limit. The message has the last cause.
	ErrTimeout = errors.New("timed out")
	// ErrRejected marks an object that the API server considers invalid.
	ErrRejected = errors.New("the API server rejected it")
	// ErrTearDown marks a run in which only the tear-down failed.
	ErrTearDown = errors.New("the tear-down is incomplete")
)

// Files is the file system of the bootstrap node.
type Files interface {
	// Read returns fs.ErrNotExist for a missing file.
	Read(ctx context.Context, path string) ([]byte, error)
	// Write replaces a file atomically. Files get mode 0600 and new parents 0700.
	// The name of a temporary file must start with a dot, so that the kubelet ignores it.
	Write(ctx context.Context, path string, data []byte) error
	// Create is like Write, but returns fs.ErrExist instead of replacing a file.
	Create(ctx context.Context, path string, data []byte) error
	// Remove deletes a file or a directory tree. A missing path is not an error.
	Remove(ctx context.Context, path string) error
}

// Check returns nil if a condition holds, and otherwise says what is missing.
type Check func(context.Context, rest.Interface) error

// Config describes one bootstrap.
type Config struct {
	Files Files
	// StateFile records the progress on the node. It holds no secret and remains after success.
	StateFile string
	// ID identifies the input. Progress that was recorded under another ID is discarded.
	ID string
	// StaticPods are copied into PodManifestPath, by relative path.
	StaticPods      map[string][]byte
	PodManifestPath string
	// Secrets are copied into SecretsDir, if that is set. The tear-down deletes the whole directory.
	Secrets    map[string][]byte
	SecretsDir string
	Manifests  Manifests

	// Temporary reaches only the temporary API server.
	Temporary rest.Interface
	// Endpoint reaches the permanent API servers. It is nil if they have no other address.
	Endpoint rest.Interface

	RequiredPods []RequiredPod
	// TemporaryNode is the bootstrap machine's Node, if it registers one. Its pods satisfy no required pod.
	TemporaryNode string
	// Replicas is the size of the permanent control plane. From three on,
	// Available must hold and TearDownDelay is at least 30 seconds.
	Replicas      int
	Available     Check
	TearDownDelay time.Duration
	// TearDownEvent, if set, must exist before the tear-down.
	TearDownEvent types.NamespacedName
	TearDownEarly bool
	Timeouts      Timeouts
	// InPlace marks OpenShift's bootstrap in place, in which the node reboots into the permanent control plane.
	InPlace bool
	// Patience, if set, limits the wait for optional manifests once all others exist. That wait ends with a warning.
	Patience time.Duration

	// Log receives progress lines from several goroutines.
	Log io.Writer

	// The hooks are optional. A resumed run can call each of them again.

	// OnStage is called when a stage begins, and for the stages that a resumed run skips.
	// began is when the stage first began, in this run or an interrupted one.
	OnStage func(stage Stage, began time.Time)
	// Initialize runs once the static pods are copied. No manifest is created before it returns.
	Initialize func(context.Context) error
	// Join runs in StagePods, before the required pods are awaited, while manifests are created.
	Join func(context.Context) error
	// HandOver runs before a regular tear-down, and not before the one that follows a failure.
	// The temporary API server need not work once it has begun.
	HandOver func(context.Context) error
	// Resumable selects the errors after which the temporary control plane stays for another run.
	Resumable func(error) bool
}

// Timeouts limits the waits. Zero selects the default.
type Timeouts struct {
	API           time.Duration // 20 minutes
	Pods          time.Duration // 20 minutes
	ControlPlane  time.Duration // 30 minutes
	Manifests     time.Duration // the second round; 60 minutes
	TearDownEvent time.Duration // 60 minutes
	// Termination is the wait for the temporary API server to stop. By default there is none.
	Termination time.Duration
}

func (t Timeouts) withDefaults() Timeouts {
	t.API, t.Pods = cmp.Or(t.API, 20*time.Minute), cmp.Or(t.Pods, 20*time.Minute)
	t.ControlPlane = cmp.Or(t.ControlPlane, 30*time.Minute)
	t.Manifests, t.TearDownEvent = cmp.Or(t.Manifests, time.Hour), cmp.Or(t.TearDownEvent, time.Hour)
	return t
}
