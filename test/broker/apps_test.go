package broker_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const (
	reportedConsole = "https://console.example.test"
	routeAdmitted   = `"status": "True"`
)

// appsInstance returns an instance that waits for the router.
func (w crcWorld) appsInstance(mode v1alpha1.AppsRoutes) *v1alpha1.ClusterInstance {
	template := byHand()
	template.AppsRoutes, template.AllowedSourceRanges = mode, []string{"192.0.2.0/24"}
	w.instance(template)
	return w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonPreparing, "waiting for a router")
}

// routerReports waits for a Route and sets its Admitted condition.
func (w crcWorld) routerReports(name, condition string) {
	w.t.Helper()
	patch := `{"status": {"ingress": [{"routerName": "default", "conditions": [{"type": "Admitted", ` + condition + `}]}]}}`
	w.eventually("Route "+name, func(ctx context.Context) string {
		_, err := w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).Patch(ctx, name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
		if err != nil {
			return err.Error()
		}
		return ""
	})
}

func (w crcWorld) appsOpen(i *v1alpha1.ClusterInstance, open bool) {
	w.t.Helper()
	w.eventually(fmt.Sprint("port 443 open: ", open), func(ctx context.Context) string {
		service, err := w.server.Kube.CoreV1().Services(w.namespace).Get(ctx, i.DerivedName()+"-apps", metav1.GetOptions{})
		if err != nil || (service.Spec.Selector[guestcluster.EndpointLabel] == string(i.UID)) != open || service.Spec.Ports[0].TargetPort.IntVal != 443 {
			return fmt.Sprint(service, err)
		}
		policy, err := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace).Get(ctx, i.DerivedName(), metav1.GetOptions{})
		if err != nil || routerPod.reaches(policy, 443) != open || routerPod.reaches(policy, 80) || neighbourPod.reaches(policy, 443) {
			return fmt.Sprint(policy, err)
		}
		return ""
	})
}

func TestAppsRoutesAreCreatedAndRepaired(t *testing.T) {
	t.Parallel()
	for mode, suffixes := range map[v1alpha1.AppsRoutes][]string{v1alpha1.AppsRoutesAll: {"-apps"}, v1alpha1.AppsRoutesConsole: {"-console", "-oauth"}} {
		runInMemory(t, string(mode), func(t *testing.T) {
			w := runningCRC(t, always(broker.Act{ConsoleURL: reportedConsole}))
			i := w.appsInstance(mode)
			w.appsOpen(i, false)
			identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), i.IdentitySecretName(), metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			pair, err := tls.X509KeyPair(identity.Data["ingress.crt"], identity.Data["ingress.key"])
			if err != nil {
				t.Fatal(err)
			}
			hosts := []string{"old.apps-crc.testing", string(identity.Data["console-host"]), string(identity.Data["oauth-host"])}
			for _, suffix := range suffixes {
				w.routerReports(i.DerivedName()+suffix, routeAdmitted)
				r := w.get(routeGVR, i.DerivedName()+suffix)
				spec := func(path ...string) string {
					value, _, _ := unstructured.NestedString(r.Object, append([]string{"spec"}, path...)...)
					return value
				}
				hosts = append(hosts, spec("host"))
				if (spec("wildcardPolicy") == "Subdomain") != (mode == v1alpha1.AppsRoutesAll) || spec("to", "name") != i.DerivedName()+"-apps" ||
					spec("port", "targetPort") != "https" || r.GetAnnotations()["haproxy.router.openshift.io/ip_allowlist"] != "192.0.2.0/24" {
					t.Errorf("Route: %+v", r)
				}
			}
			if slices.ContainsFunc(hosts, func(host string) bool { return pair.Leaf.VerifyHostname(host) != nil }) {
				t.Errorf("the certificate for %q does not cover %q", pair.Leaf.DNSNames, hosts)
			}
			if got := w.ready(alone).Status.ConsoleURL; got != reportedConsole {
				t.Errorf("status.consoleURL is %q", got)
			}
			w.appsOpen(i, true)
			w.remove(corev1.SchemeGroupVersion.WithResource("services"), i.DerivedName()+"-apps")
			w.remove(routeGVR, i.DerivedName()+suffixes[0])
			w.routerReports(i.DerivedName()+suffixes[0], routeAdmitted)
			w.appsOpen(i, true)
		})
	}
}

func TestAppsRoutesRefusedByTheRouterBootNoVM(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, always(broker.Act{ConsoleURL: reportedConsole}))
		name := w.appsInstance(v1alpha1.AppsRoutesAll).DerivedName() + "-apps"
		w.routerReports(name, `"status": "False", "reason": "RouteNotAdmitted", "message": "wildcard routes are not allowed"`)
		i := w.instanceCondition(alone, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRouteNotAdmitted, "WildcardsAllowed", "appsRoutes to Console")
		if left := w.guestsLeft(t.Context(), ""); left != "" || i.Status.Run != nil {
			t.Errorf("provisioning has started: %s, %+v", left, i.Status.Run)
		}
		w.routerReports(name, routeAdmitted)
		w.ready(alone)
	})
}

// The failed instance still exists, so garbage collection does not delete its children.
func TestAppsRoutesIgnoredByThePipelineFailAndAreDeleted(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		i := w.appsInstance(v1alpha1.AppsRoutesAll)
		w.routerReports(i.DerivedName()+"-apps", routeAdmitted)
		w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonHandoffInvalid, "template.appsRoutes")
		w.networkObjects(0)
	})
}

func (w crcWorld) networkObjects(each int) {
	w.t.Helper()
	w.eventually(fmt.Sprint(each, " Routes and Services"), func(ctx context.Context) string {
		routes, routesErr := w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).List(ctx, metav1.ListOptions{})
		services, err := w.server.Kube.CoreV1().Services(w.namespace).List(ctx, metav1.ListOptions{})
		if routesErr != nil || err != nil || len(routes.Items) != each || len(services.Items) != each {
			return fmt.Sprint(routes, routesErr, services, err)
		}
		return ""
	})
}

func TestAppsRoutesAreOptIn(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.instance(byHand())
		i := w.ready(alone)
		w.networkObjects(1)
		policy, err := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace).Get(t.Context(), i.DerivedName(), metav1.GetOptions{})
		if err != nil || routerPod.reaches(policy, 443) || i.Status.ConsoleURL != "" {
			t.Errorf("console %q, policy %v, %v", i.Status.ConsoleURL, policy, err)
		}
	})
}

func TestHostedConsoleURL(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, always(broker.Act{ConsoleURL: reportedConsole}))
		w.pool(hcpPool(1, nil))
		w.available(1)
		if got := w.slot(0).Status.ConsoleURL; got != reportedConsole {
			t.Errorf("status.consoleURL is %q", got)
		}
	})
}
