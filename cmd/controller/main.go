// Command controller reconciles pools, instances, leases, bundles, hosts and our CustomRuns.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"
	_ "time/tzdata" // for schedules, in a base image without zone files

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"
	"knative.dev/pkg/injection/sharedmain"
	"knative.dev/pkg/leaderelection"
	"knative.dev/pkg/signals"
	"knative.dev/pkg/system"

	"opdev.io/guestcluster/internal/version"
	"opdev.io/guestcluster/internal/wiring"
)

// component names the election Leases and the metrics.
const component = "guestcluster-controller"

func main() {
	var settings wiring.Settings
	settings.Flags.Threads = wiring.Threads
	settings.Flags.Bind(flag.CommandLine)
	uninstall := flag.Bool("check-uninstall", false, "start no controller, and exit with status 1 if clusters exist")
	flag.BoolFunc("version", "print the version and exit", printVersion)
	cfg := injection.ParseAndGetRESTConfigOrDie()
	if *uninstall {
		cfg.Timeout = time.Minute
		if err := checkUninstall(context.Background(), metadata.NewForConfigOrDie(cfg)); err != nil {
			log.Fatalf("Guestcluster cannot be uninstalled: %v", err)
		}
		return
	}
	log.Printf("Starting %s %s", component, version.String())
	if cfg.QPS == 0 {
		cfg.QPS = -1 // the API server's own priority and fairness is the limit
	}
	cfg.Burst = max(cfg.Burst, int(2*cfg.QPS), 1)
	cfg.DisableCompression = true // a start waits for lists: packing them takes longer than sending them

	ctx, err := wiring.Connect(signals.NewContext(), cfg, settings)
	if err != nil {
		log.Fatal(err)
	}
	wiring.Register(wiring.ConfiguredThreads(ctx))
	if ctx, err = elected(ctx, kubernetes.NewForConfigOrDie(cfg)); err != nil {
		log.Fatalf("prepare the leader election: %v", err)
	}
	controllers := wiring.Controllers()
	controllers[0] = prepared(controllers[0])
	sharedmain.MainWithConfig(ctx, component, cfg, controllers...)
}

// printVersion exits while the flags are parsed, because knative then requires a kubeconfig.
func printVersion(value string) error {
	wanted, err := strconv.ParseBool(value)
	if wanted {
		fmt.Println(component, version.String())
		os.Exit(0)
	}
	return err
}

// elected lets controllers lead under the pod's name. A container that starts
// again in its pod, after a crash say, thereby goes on at once: its predecessor
// has ended. With knative's random names it would wait for its own old Lease.
func elected(ctx context.Context, kube kubernetes.Interface) (context.Context, error) {
	settings, err := kube.CoreV1().ConfigMaps(system.Namespace()).Get(ctx, leaderelection.ConfigMapName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		settings, err = nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read its settings: %w", err)
	}
	config, err := leaderelection.NewConfigFromConfigMap(settings)
	if err != nil {
		return nil, err
	}
	election := config.GetComponentConfig(component)
	election.Identity = os.Getenv("POD_NAME")
	return sharedmain.WithHADisabled(leaderelection.WithStandardLeaderElectorBuilder(ctx, kube, election)), nil
}

// prepared trims the shared informers before anything starts them, and
// registers what is observed of all kinds.
func prepared(next injection.ControllerConstructor) injection.ControllerConstructor {
	return func(ctx context.Context, cmw configmap.Watcher) *controller.Impl {
		if err := wiring.PrepareInformers(ctx); err != nil {
			log.Fatalf("start: %v", err)
		}
		return next(ctx, cmw)
	}
}
