package broker

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/logging"

	"opdev.io/guestcluster/internal/inputs/settings"
	"opdev.io/guestcluster/internal/wiring"
	"opdev.io/guestcluster/pkg/client/clientset/versioned/scheme"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/probe"
	"opdev.io/guestcluster/test/internal/server"
)

// Domain is the ingress domain of all guests.
const Domain = "apps.test"

// SetOptions is how a Set differs from the product.
type SetOptions struct {
	// Namespace is the only one the set sees; empty is all of them.
	Namespace string
	// Wrap changes the transport of every request of the set.
	Wrap func(http.RoundTripper) http.RoundTripper
	// Guests answer probes; nil means that nobody does.
	Guests *Guests
	// NewProber replaces the probes, and with them their TLS handshakes.
	NewProber func(ctx context.Context, notify func(types.NamespacedName)) probe.Prober
	// Clock that all reconcilers decide by; nil gives them the clocks of the product.
	Clock clock.Clock
	// SweepDryRun makes the sweep only report.
	SweepDryRun bool
	// PullSecrets are the values of --step-pull-secret.
	PullSecrets []string
	// Log replaces the log that is printed when the test fails.
	Log *zap.SugaredLogger
	// Controllers of the set; nil is all that work in Namespace.
	Controllers []injection.ControllerConstructor
}

func (o SetOptions) controllers() []injection.ControllerConstructor {
	switch {
	case o.Controllers != nil:
		return o.Controllers
	case o.Namespace == "":
		return wiring.Controllers()
	}
	return wiring.Namespaced()
}

// Set is one running process of the controller, without leader election.
type Set struct {
	// Catalog is the controllers' cache of Pipelines and Tasks.
	Catalog *catalog.Catalog

	cancel      context.CancelFunc
	done        chan struct{}
	controllers []*controller.Impl
}

// Enqueue adds a key to the work queue of every controller.
func (s *Set) Enqueue(namespace, name string) {
	for _, impl := range s.controllers {
		impl.EnqueueKey(types.NamespacedName{Namespace: namespace, Name: name})
	}
}

// StartSet starts all controllers and returns when their caches are filled. It
// stops with the test.
func StartSet(t testing.TB, config *rest.Config, o SetOptions) *Set {
	t.Helper()
	set, err := startSet(t, config, o)
	if err != nil {
		t.Fatalf("start controllers: %v", err)
	}
	return set
}

func startSet(t testing.TB, config *rest.Config, o SetOptions) (*Set, error) {
	config = server.Fast(config)
	config.ContentType = runtime.ContentTypeJSON // so that transports of tests can read it
	if o.Wrap != nil {
		config.Wrap(o.Wrap)
	}
	ctx, cancel := context.WithCancel(context.Background())
	set := &Set{cancel: cancel, done: make(chan struct{})}
	t.Cleanup(set.Stop)
	ctx = logging.WithLogger(ctx, cmp.Or(o.Log, newLog(t)))
	if o.Namespace != "" {
		ctx = injection.WithNamespaceScope(ctx, o.Namespace)
	}
	wired := wiring.Settings{
		Flags:     settings.Values{IngressDomain: Domain, StepPullSecrets: o.PullSecrets, SweepDryRun: o.SweepDryRun},
		Instances: instance.Config{NewProber: o.NewProber}, ServerClock: o.Clock,
	}
	if o.Guests != nil {
		wired.Instances.Dial = o.Guests.Dial
	}
	ctx, err := wiring.Connect(clocks.With(ctx, o.Clock), config, wired)
	if err != nil {
		close(set.done)
		return nil, err
	}
	set.Catalog = catalog.FromContext(ctx)
	ctx = controller.WithEventRecorder(ctx, newRecorder(ctx, config))
	// An informer that may not list its objects would otherwise retry until the whole package times out.
	deadline := time.AfterFunc(Patience, cancel)
	defer deadline.Stop()
	return set, set.run(ctx, config, o.controllers())
}

var register = sync.OnceFunc(func() { wiring.Register(wiring.Threads) })

func (s *Set) run(ctx context.Context, config *rest.Config, constructors []injection.ControllerConstructor) error {
	register()
	ctx, informers := injection.Default.SetupInformers(injection.WithConfig(ctx, config), config)
	if err := wiring.PrepareInformers(ctx); err != nil {
		close(s.done)
		return err
	}
	for _, constructor := range constructors {
		s.controllers = append(s.controllers, constructor(ctx, configmap.NewStaticWatcher()))
	}
	if err := controller.StartInformers(ctx.Done(), informers...); err != nil {
		close(s.done)
		return err
	}
	go func() {
		defer close(s.done)
		runControllers(ctx, s.controllers)
	}()
	return nil
}

// runControllers is controller.StartAll, but stops one controller at a time. Knative's work queue
// spins from the end of its first lane until the second is scheduled (two_lane_queue.go, runConsumer).
// When ten do so at once they occupy every P, for a whole time slice each.
func runControllers(ctx context.Context, all []*controller.Impl) {
	for _, impl := range all {
		own, cancel := context.WithCancel(context.WithoutCancel(ctx))
		var running sync.WaitGroup
		running.Go(func() { _ = impl.Run(own) })
		defer func() { cancel(); running.Wait() }()
	}
	<-ctx.Done()
}

// newRecorder replaces the one that every reconciler would make: knative stops
// its watches without ending the goroutines behind them, which then spin.
func newRecorder(ctx context.Context, config *rest.Config) record.EventRecorder {
	broadcaster := record.NewBroadcaster(record.WithContext(ctx))
	broadcaster.StartRecordingToSink(uniqueNames{&typedcorev1.EventSinkImpl{Interface: kubernetes.NewForConfigOrDie(config).CoreV1().Events("")}})
	// The zero logger drops the complaint about each Event that follows a stop.
	return broadcaster.NewRecorder(scheme.Scheme, corev1.EventSource{Component: "guestcluster"}).WithLogger(klog.Logger{})
}

// uniqueNames keeps Events of the same virtual nanosecond apart. The recorder names an Event after its object and time.
type uniqueNames struct{ record.EventSink }

func (u uniqueNames) Create(event *corev1.Event) (*corev1.Event, error) {
	event = event.DeepCopy()
	event.Name += string(uuid.NewUUID())[:8]
	return u.EventSink.Create(event)
}

// Stop ends the set and waits for it.
func (s *Set) Stop() {
	s.cancel()
	<-s.done
}

// tail keeps the newest lines of a set and shows them when its test fails.
type tail struct {
	mu    sync.Mutex
	lines []string
}

const logLines = 150

func newLog(t testing.TB) *zap.SugaredLogger {
	l := &tail{}
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, line := range l.lines {
			t.Log(line)
		}
	})
	encoder := zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "m", TimeKey: "t", EncodeTime: zapcore.TimeEncoderOfLayout("05.000"), LineEnding: " "})
	return zap.New(zapcore.NewCore(encoder, zapcore.AddSync(l), zapcore.InfoLevel)).Sugar()
}

// Write implements io.Writer.
func (l *tail) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(line))
	l.lines = l.lines[max(0, len(l.lines)-logLines):]
	return len(line), nil
}
