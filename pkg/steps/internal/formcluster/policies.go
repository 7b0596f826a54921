package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

// trialPolicy is the NetworkPolicy of manifests/kube-router.yaml, whose rules prove that a node's controller works.
const (
	trialPolicy     = "guestcluster-trial"
	trialPolicyPath = "/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies/" + trialPolicy

	// routerGate is the key of the node selector that keeps kube-router's pods from starting.
	routerGate = "guestcluster.opdev.io/waits-for-kube-proxy"
	routerPath = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-router"
)

var (
	//go:embed manifests/kube-router.yaml
	kubeRouterManifest string
	//go:embed scripts/policy-kernel.sh
	policyKernelScript string
	//go:embed scripts/policy-rules.sh
	policyRulesScript string
	//go:embed scripts/service.sh
	serviceScript string

	errNoPolicyRules = errors.New("template.pod.networkPolicies is Enforce, but kube-router has written no rules; " +
		"the nodes must be able to pull and run " + podnetwork.PolicyImage)
	errPolicySync = errors.New("template.pod.networkPolicies is Enforce, but kube-router cannot write its rules; " +
		"the management node's kernel needs the modules ip_set_hash_ip, ip_set_hash_net and xt_set")
)

// addPolicyController puts kube-router before the template's manifests, which may change it.
func (p *imageProvisioner) addPolicyController() error {
	if !p.enforce {
		return nil
	}
	host, port, err := net.SplitHostPort(p.nodeEndpoint())
	if err != nil {
		return err
	}
	values := strings.NewReplacer("${IMAGE}", podnetwork.PolicyImage, "${API_HOST}", host, "${API_PORT}", port,
		"${SERVICE_CIDR}", p.cluster.ServiceCIDR.String(), "${TRIAL_POLICY}", trialPolicy)
	objects, err := manifest.Parse(map[string]string{"kube-router.yaml": values.Replace(kubeRouterManifest)})
	p.manifests = append(objects, p.manifests...)
	return errors.Join(err, gateRouter(p.manifests))
}

// gateRouter gives every definition of kube-router's DaemonSet a node selector that no node matches.
func gateRouter(objects []manifest.Object) (err error) {
	patch := fmt.Appendf(nil, `{"spec":{"template":{"spec":{"nodeSelector":{%q:"true"}}}}}`, routerGate)
	for n, o := range objects {
		if o.Key() != "DaemonSet.apps/kube-system/kube-router" {
			continue
		}
		objects[n].JSON, err = jsonpatch.MergePatch(o.JSON, patch)
		if err != nil {
			return fmt.Errorf("manifest %s: %w", o.File, err)
		}
	}
	return nil
}

// waitForPolicies ends once every node enforces NetworkPolicies, if the template asks for that.
func (p *imageProvisioner) waitForPolicies(ctx context.Context) error {
	if !p.enforce {
		return nil
	}
	err := inOrder(
		p.each(p.nodes, checkPolicyKernel),
		p.each(p.nodes, p.waitForProxy),
		p.polled(p.startPolicyController),
		p.each(p.nodes, p.waitForPolicyRules),
	)(ctx)
	if err != nil {
		return err
	}
	p.report("all nodes enforce NetworkPolicies")
	return p.poll(ctx, func(ctx context.Context) error {
		return p.api.delete(ctx, trialPolicyPath)
	})
}

// waitForProxy ends once the Service kubernetes answers on a node, so that kube-proxy has completed its first sync.
//
// kube-router must not run before that. Each of its syncs restores an earlier copy of the filter table, which can
// remove a chain that kube-proxy has just created. That fails the first sync, and kube-proxy does not repeat it.
func (p *imageProvisioner) waitForProxy(ctx context.Context, n *node) error {
	address := p.cluster.ServiceCIDR.Addr().Next().String()
	command := sshconn.Command{Name: "connect to a Service", Script: serviceScript, Vars: map[string]string{"server": address}}
	return p.pollForPods(ctx, []podGroup{proxyPod(n.Name)}, func(ctx context.Context) error {
		log, err := n.shell.Run(ctx, command)
		if err != nil || log == "" {
			return afterReconnect(ctx, err)
		}
		return fmt.Errorf("the Service kubernetes at %s does not answer on %s; %s", address, n.Name, quote(log))
	})
}

func (p *imageProvisioner) startPolicyController(ctx context.Context) error {
	patch := fmt.Appendf(nil, `{"spec":{"template":{"spec":{"nodeSelector":{%q:null}}}}}`, routerGate)
	return p.api.Patch(types.MergePatchType).AbsPath(routerPath).Body(patch).Do(ctx).Error()
}

// checkPolicyKernel covers the rules that kube-router writes only once a node has pods.
func checkPolicyKernel(ctx context.Context, n *node) error {
	_, err := n.shell.Run(ctx, sshconn.Command{Name: "try kube-router's rules", Script: policyKernelScript, Vars: map[string]string{"unsuitable": strconv.Itoa(exitUnsuitable)}})
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitUnsuitable {
		return step.UserError("template.pod.networkPolicies is Enforce, but %s", exit.Excerpt())
	}
	return err
}

// waitForPolicyRules reads the node's firewall, because kube-router reports itself healthy when it cannot write to it.
func (p *imageProvisioner) waitForPolicyRules(ctx context.Context, n *node) error {
	controller := podGroup{"k8s-app=kube-router", "metadata.namespace=kube-system,spec.nodeName=" + n.Name}
	failing := p.newStreak()
	return p.pollForPods(ctx, []podGroup{controller}, func(ctx context.Context) error {
		rules, err := n.shell.Run(ctx, sshconn.Command{Name: "read the firewall", Script: policyRulesScript, Vars: map[string]string{"policy": trialPolicy}})
		if err != nil || rules != "" {
			return afterReconnect(ctx, err)
		}
		cause := p.explainNoRules(ctx, controller)
		if errors.Is(cause, errPolicySync) {
			p.requestPolicySync(ctx)
		}
		return failing.judge(cause, errPolicySync)
	})
}

// requestPolicySync changes the trial policy, because kube-router repeats a failed sync only after an event, or after five minutes.
func (p *imageProvisioner) requestPolicySync(ctx context.Context) {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"sync-requested":%q}}}`, p.clock.Now().Format(time.RFC3339))
	p.api.Patch(types.MergePatchType).AbsPath(trialPolicyPath).Body(patch).Do(ctx) // the next try repeats a request that has failed
}

// explainNoRules quotes the error with which a running controller has given up, if its log has one.
func (p *imageProvisioner) explainNoRules(ctx context.Context, controller podGroup) error {
	pods, _ := bootstrap.Read[corev1.PodList](ctx, p.api.get(podsPath).Param("labelSelector", controller.labels).Param("fieldSelector", controller.fields))
	for _, pod := range pods.Items {
		log, _ := p.api.get("/api/v1/namespaces/kube-system/pods/"+pod.Name+"/log").Param("limitBytes", strconv.Itoa(64<<10)).DoRaw(ctx)
		if _, rest, found := strings.Cut(string(log), "Aborting sync. "); found {
			cause, _, _ := strings.Cut(rest, "\n")
			return fmt.Errorf("%w: %s", errPolicySync, quote(cause))
		}
	}
	return errNoPolicyRules
}
