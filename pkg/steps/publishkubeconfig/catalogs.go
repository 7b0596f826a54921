package publishkubeconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// OLM reads the CatalogSources of this namespace for every Subscription, and resolves none while one is unreachable.
	catalogsPath    = "/apis/operators.coreos.com/v1alpha1/namespaces/openshift-marketplace/catalogsources"
	catalogLabel    = "olm.catalogSource"
	catalogPodsPath = "/api/v1/namespaces/openshift-marketplace/pods?labelSelector=" + catalogLabel
	operatorHubPath = "/apis/config.openshift.io/v1/operatorhubs/cluster"

	maxCatalogProblems = 500
)

type catalogSource struct {
	metav1.ObjectMeta `json:"metadata"`
	// Spec has no image if the catalog runs in a hosted control plane.
	Spec   struct{ Image string }
	Status struct {
		ConnectionState struct{ LastObservedState string }
	}
}

// hubSource is what the marketplace operator reports of a default CatalogSource.
type hubSource struct {
	Name, Status string
	Disabled     bool
}

// catalogWait is how long the step waits for catalogs, if it has so much time left. It keeps some to write the Secret.
func catalogWait(timeout, left time.Duration) time.Duration {
	return min(limit.Scale(limit.Upstream, timeout), max(left-time.Minute, left/2))
}

// waitForCatalogs returns a warning if OpenShift's catalogs do not become ready. That is no reason to fail the cluster.
func (p *Publisher) waitForCatalogs(ctx context.Context, id *identity) (warning string, err error) {
	g, err := newGuest(id, p.endpoint(), p.Dial)
	if err != nil {
		return "", err
	}
	defer g.client.CloseIdleConnections()
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, catalogWait(p.Timeout, time.Until(deadline)))
	defer cancel()
	problem := errors.New("no time was left to read the CatalogSources")
	err = step.Retry(ctx, p.Pause, p.Progress, func(ctx context.Context) error {
		err := g.checkCatalogs(ctx)
		if err != nil && !sleep.Ended(ctx) {
			problem = err
		}
		return err
	})
	if err == nil {
		return "", nil
	}
	cure := "disable it (type crc: set template.crc.catalogs to None)" // a custom Pipeline may use this step too
	if p.HostedCluster != "" {
		cure = "set template.hcp.catalogs to None"
	}
	warning = fmt.Sprintf("OLM resolves no Subscription while a catalog is not ready, and when provisioning ended, %s; "+
		"for a slow pull, %s waits longer; if the cluster cannot pull it, %s",
		printable.Brief(problem.Error(), maxCatalogProblems), limit.MoreTime, cure)
	fmt.Fprintln(p.Progress, "warning: "+warning)
	return warning, nil
}

// checkCatalogs passes for a cluster without OpenShift's catalogs.
func (g *guest) checkCatalogs(ctx context.Context) error {
	var sources struct{ Items []catalogSource }
	err := g.get(ctx, catalogsPath, &sources)
	if errors.Is(err, errNotServed) {
		return nil
	}
	var pods corev1.PodList
	var hub struct{ Status struct{ Sources []hubSource } }
	for _, err := range []error{err, g.get(ctx, catalogPodsPath, &pods), g.get(ctx, operatorHubPath, &hub)} {
		if err != nil && !errors.Is(err, errNotServed) {
			return fmt.Errorf("the CatalogSources could not be read: %w", err)
		}
	}
	problems := catalogProblems(sources.Items, pods.Items, hub.Status.Sources)
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "; "))
	}
	return nil
}

func catalogProblems(sources []catalogSource, pods []corev1.Pod, defaults []hubSource) (problems []string) {
	for _, wanted := range defaults {
		enabled := !wanted.Disabled && wanted.Status == "Success"
		if enabled && !slices.ContainsFunc(sources, func(s catalogSource) bool { return s.Name == wanted.Name }) {
			problems = append(problems, "CatalogSource "+wanted.Name+" did not exist")
		}
	}
	for _, source := range sources {
		state := cmp.Or(source.Status.ConnectionState.LastObservedState, "without a state")
		podProblem := ""
		if source.Spec.Image != "" {
			podProblem = catalogPodProblem(source.Name, pods)
		}
		if state != "READY" || podProblem != "" {
			problems = append(problems, fmt.Sprintf("CatalogSource %s was %s%s", source.Name, state, podProblem))
		}
	}
	return problems
}

// catalogPodProblem asks for evidence of this boot. A bundle has the state READY of the day it was built, but no pods.
func catalogPodProblem(source string, pods []corev1.Pod) string {
	problem := ", with no ready pod"
	for _, pod := range pods {
		if pod.Labels[catalogLabel] != source || pod.DeletionTimestamp != nil {
			continue
		}
		if slices.ContainsFunc(pod.Status.Conditions, isReady) {
			return ""
		}
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if c.State.Waiting != nil && c.State.Waiting.Message != "" {
				problem = ", with a pod in " + c.State.Waiting.Reason + ": " + printable.Brief(c.State.Waiting.Message, 200)
			}
		}
	}
	return problem
}

func isReady(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
}
