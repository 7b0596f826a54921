package hypershift

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/test/rig/controlplane"
)

const (
	planeName  = "kube-apiserver"
	etcdName   = "etcd"
	apiPort    = 6443
	labelApp   = "app"
	labelPlane = "hypershift.openshift.io/hosted-control-plane"
)

// namespaceOf is the control plane's. The three names are from HO manifests:
// HostedControlPlaneNamespace, KubeConfigSecret and KubeadminPasswordSecret.
func namespaceOf(c *hostedCluster) string      { return c.Namespace + "-" + c.Name }
func kubeconfigSecret(c *hostedCluster) string { return c.Name + "-admin-kubeconfig" }
func passwordSecret(c *hostedCluster) string   { return c.Name + "-kubeadmin-password" }

func buildNamespace(c *hostedCluster) *corev1.Namespace {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespaceOf(c), Labels: map[string]string{
		labelPlane: "true", "pod-security.kubernetes.io/enforce": "privileged",
	}}}
}

// buildService has a single port without a name (CPO kas/service.go, ReconcileService).
func buildService(c *hostedCluster) *corev1.Service {
	s := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: planeName, Namespace: namespaceOf(c), Labels: map[string]string{labelApp: planeName}},
		Spec: corev1.ServiceSpec{
			Selector: map[string]string{labelApp: planeName},
			Ports:    []corev1.ServicePort{{Port: apiPort, TargetPort: intstr.FromInt32(apiPort)}},
		},
	}
	switch c.Spec.published(apiServer).Strategy.Type {
	case nodePort:
		s.Spec.Type = corev1.ServiceTypeNodePort
	case loadBalancer:
		s.Spec.Type = corev1.ServiceTypeLoadBalancer
	}
	return s
}

// planOf is the control plane's as the pod sees it: its files have the same
// path on the node and in the pod.
func (p Place) planOf(c *hostedCluster) controlplane.Plan {
	return controlplane.Plan{Dir: filepath.Join(p.Dir, string(c.UID)), Address: "127.0.0.1", API: apiPort, Etcd: 2379, EtcdPeer: 2380}
}

// apiServerArgs are the plan's with what is particular here; of two flags the
// later one counts.
func apiServerArgs(plan controlplane.Plan, c *hostedCluster) []string {
	pair := func(name string) string {
		file := filepath.Join(plan.IdentityDir(), name)
		return file + ".crt," + file + ".key"
	}
	args := append(plan.APIServerArgs(),
		"--bind-address=0.0.0.0", "--client-ca-file="+clientsFile(plan), "--tls-sni-cert-key="+pair(endpointIdentity),
		"--enable-priority-and-fairness=false", "--profiling=false")
	for i, n := range c.Spec.Configuration.APIServer.ServingCerts.Named {
		value := pair(servingIdentity(i))
		if len(n.Names) > 0 {
			value += ":" + strings.Join(n.Names, ",")
		}
		args = append(args, "--tls-sni-cert-key="+value)
	}
	return args
}

func servingIdentity(i int) string { return fmt.Sprintf("serving-%d", i) }

// controllers are those that need no nodes, which nobody keeps alive here.
const controllers = "serviceaccount-controller,serviceaccount-token-controller,namespace-controller,garbage-collector-controller," +
	"root-ca-certificate-publisher-controller,clusterrole-aggregation-controller"

// buildPlane starts etcd, the API server and the controllers in this order: a
// container that restarts always is waited for by the next.
func buildPlane(place Place, c *hostedCluster) *appsv1.Deployment {
	plan := place.planOf(c)
	container := func(args []string, cpu, memory string) corev1.Container {
		return corev1.Container{
			Name: args[0], Image: place.Image, Command: args,
			SecurityContext: &corev1.SecurityContext{RunAsUser: ptr.To[int64](0), RunAsGroup: ptr.To[int64](0)},
			VolumeMounts:    []corev1.VolumeMount{{Name: "state", MountPath: plan.Dir}},
			Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
				corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory),
			}},
		}
	}
	etcd := container(plan.EtcdArgs(), "20m", "50Mi")
	api := container(apiServerArgs(plan, c), "50m", "250Mi")
	manager := container(append(plan.ControllerManagerArgs(controllersFile(plan)), "--controllers="+controllers), "20m", "50Mi")
	etcd.RestartPolicy, api.RestartPolicy = ptr.To(corev1.ContainerRestartPolicyAlways), ptr.To(corev1.ContainerRestartPolicyAlways)
	answers := corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Scheme: corev1.URISchemeHTTPS, Path: "/readyz", Port: intstr.FromInt32(apiPort)}}
	api.StartupProbe = &corev1.Probe{ProbeHandler: answers, PeriodSeconds: 1, TimeoutSeconds: 5, FailureThreshold: 120}
	api.ReadinessProbe = &corev1.Probe{ProbeHandler: answers, PeriodSeconds: 5, TimeoutSeconds: 5}
	labels := map[string]string{labelApp: planeName}
	// support/controlplane-component/defaults.go: the cluster's tolerations are added,
	// and its labels overwrite those of the pods, even the ones in a selector.
	podLabels := maps.Clone(labels)
	maps.Copy(podLabels, c.Spec.Labels)
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: planeName, Namespace: namespaceOf(c), Labels: labels},
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Strategy: appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: podLabels},
				Spec: corev1.PodSpec{
					Tolerations:    c.Spec.Tolerations,
					InitContainers: []corev1.Container{etcd, api}, Containers: []corev1.Container{manager},
					AutomountServiceAccountToken: ptr.To(false), EnableServiceLinks: ptr.To(false),
					TerminationGracePeriodSeconds: ptr.To[int64](1),
					Volumes: []corev1.Volume{{Name: "state", VolumeSource: corev1.VolumeSource{
						HostPath: &corev1.HostPathVolumeSource{Path: plan.Dir},
					}}},
				},
			},
		},
	}
}
