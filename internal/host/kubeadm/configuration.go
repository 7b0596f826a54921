package kubeadm

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// configuration has the fields of the five kinds that this package sets or
// checks. kubeadm's own types are in k8s.io/kubernetes, which is not a library.
type configuration struct {
	metav1.TypeMeta

	// InitConfiguration and JoinConfiguration
	NodeRegistration registration `json:"nodeRegistration,omitzero"`
	SkipPhases       []string     `json:"skipPhases,omitzero"`
	BootstrapTokens  []token      `json:"bootstrapTokens,omitzero"`
	LocalAPIEndpoint apiEndpoint  `json:"localAPIEndpoint,omitzero"`
	ControlPlane     struct {
		LocalAPIEndpoint apiEndpoint `json:"localAPIEndpoint"`
	} `json:"controlPlane,omitzero"`
	Patches struct {
		Directory string `json:"directory"`
	} `json:"patches,omitzero"`
	Timeouts struct {
		KubernetesAPICall                metav1.Duration `json:"kubernetesAPICall"`
		ControlPlaneComponentHealthCheck metav1.Duration `json:"controlPlaneComponentHealthCheck,omitzero"`
	} `json:"timeouts,omitzero"`
	Discovery struct {
		File struct {
			KubeConfigPath string `json:"kubeConfigPath"`
		} `json:"file"`
	} `json:"discovery,omitzero"`

	// ClusterConfiguration
	KubernetesVersion    string     `json:"kubernetesVersion,omitzero"`
	ControlPlaneEndpoint string     `json:"controlPlaneEndpoint,omitzero"`
	ImageRepository      string     `json:"imageRepository,omitzero"`
	Networking           networking `json:"networking,omitzero"`
	APIServer            component  `json:"apiServer,omitzero"`
	ControllerManager    component  `json:"controllerManager,omitzero"`
	Scheduler            component  `json:"scheduler,omitzero"`

	// KubeletConfiguration
	CgroupDriver string `json:"cgroupDriver,omitzero"`
	ResolvConf   string `json:"resolvConf,omitzero"`

	// KubeletConfiguration and KubeProxyConfiguration
	FeatureGates map[string]bool `json:"featureGates,omitempty"`
}

type registration struct {
	Name      string `json:"name,omitzero"`
	CRISocket string `json:"criSocket,omitzero"`
	// Taints: nil means kubeadm's default, empty means none.
	Taints                []json.RawMessage `json:"taints,omitzero"`
	KubeletExtraArgs      []argument        `json:"kubeletExtraArgs,omitzero"`
	IgnorePreflightErrors []string          `json:"ignorePreflightErrors,omitzero"`
	ImagePullSerial       *bool             `json:"imagePullSerial,omitzero"`
}

type apiEndpoint struct {
	AdvertiseAddress string `json:"advertiseAddress"`
}

type token struct {
	Description string `json:"description"`
}

type networking struct {
	PodSubnet     string `json:"podSubnet,omitzero"`
	ServiceSubnet string `json:"serviceSubnet,omitzero"`
	DNSDomain     string `json:"dnsDomain,omitzero"`
}

type component struct {
	CertSANs  []string   `json:"certSANs,omitzero"`
	ExtraArgs []argument `json:"extraArgs,omitzero"`
}

type argument struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// setGates puts feature gates before those of a patch, so that the patch's win.
func (c *component) setGates(gates map[string]bool) {
	if len(gates) == 0 {
		return
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(gates)) {
		pairs = append(pairs, fmt.Sprintf("%s=%t", name, gates[name]))
	}
	value := strings.Join(pairs, ",")
	if i := slices.IndexFunc(c.ExtraArgs, func(a argument) bool { return a.Name == "feature-gates" }); i >= 0 {
		c.ExtraArgs[i].Value = strings.TrimSuffix(value+","+c.ExtraArgs[i].Value, ",")
	}
	c.setDefault("feature-gates", value)
}

// setDefault adds a flag unless a patch has set it.
func (c *component) setDefault(name, value string) {
	if !slices.ContainsFunc(c.ExtraArgs, func(a argument) bool { return a.Name == name }) {
		c.ExtraArgs = append(c.ExtraArgs, argument{name, value})
	}
}
