//go:build integration && linux

package memory

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const (
	// copies is the number of Machines or instances that get an input at once.
	copies = 4
	// maxPeak leaves room for the caches below the controller's limit of 512 MiB.
	maxPeak = 400
)

// yamlInput is a text that is costly to decode. refusal is empty if the controller must accept it.
type yamlInput struct{ text, refusal string }

// wideMaps returns a list of maps with distinct keys.
func wideMaps(maps, keys int) string {
	var one strings.Builder
	for n := range keys {
		fmt.Fprintf(&one, "%x,", n)
	}
	return "[" + strings.Repeat("{"+one.String()+"},", maps) + "]"
}

// aliases repeats a string whose characters take six bytes each in JSON.
func aliases(size, count int) string {
	return "[&a " + strings.Repeat("<", size) + strings.Repeat(",*a", count) + "]"
}

func TestMemoryWithCostlyCloudConfigs(t *testing.T) {
	const flags = "nodeRegistration:\n kubeletExtraArgs: "
	for name, input := range map[string]yamlInput{
		"a key 5,000 times":     {strings.Repeat("a: b\n", 5000), "repeats keys"},
		"350,000 keys":          {flags + wideMaps(1, 350_000), "of the characters"},
		"just below repeats":    {strings.Repeat(strings.Repeat("a", 255)+": b\n", 201), ""},
		"just below aliases":    {"skipPhases: " + aliases(1<<16, 16), ""},
		"just below depth":      {"x: " + strings.Repeat("[", 198) + strings.Repeat("a,", 200_000) + strings.Repeat("]", 198), ""},
		"just below keys":       {flags + wideMaps(1, 5000), ""},
		"just below separators": {flags + wideMaps(49, 5000), ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newHostCluster(t)
			managers := broker.NewClusterAPI(t, c.Server, c.guests, c.team)
			managers.SSHCluster()
			managers.Cluster()
			managers.Connect(&infrav1.APIEndpoint{Host: "api." + broker.Domain, Port: 443})
			var packed bytes.Buffer
			packer := gzip.NewWriter(&packed)
			fmt.Fprint(packer, "kind: JoinConfiguration\n", input.text)
			c.must(packer.Close())
			data := "#cloud-config\nwrite_files:\n- path: /run/kubeadm/kubeadm-join-config.yaml\n  encoding: gzip+base64\n" +
				"  content: " + base64.StdEncoding.EncodeToString(packed.Bytes())
			for n := range copies {
				managers.Machine(fmt.Sprint("worker-", n), data)
			}
			began := time.Now()
			for n := range copies {
				broker.Await(t, managers.API.Machines(c.team), fmt.Sprint("worker-", n), func(m *infrav1.SSHMachine, _ bool) string {
					return input.lacksVerdict(m.Status.Conditions, m.Status.HostRequest != nil)
				})
			}
			c.checkPeak(began)
		})
	}
}

func TestMemoryWithCostlyManifests(t *testing.T) {
	const object = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\nx: "
	const pod = `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"ephemeralContainers": [`
	// A long YAML comment raises the limit of manifest.CheckGrowth, which depends on the text's length.
	// The controller then decodes the file, and refuses it only because the result does not fit in a Secret.
	longComment := "#" + strings.Repeat("a", 800_000)
	inLists := strings.Repeat("{kind: List, items: [", 4) +
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, x: " + aliases(50_000, 20) + "}" + strings.Repeat("]}", 4)
	for name, input := range map[string]yamlInput{
		"10,000 aliases":             {object + strings.ReplaceAll(aliases(100_000, 10_000), "<", "a"), "aliases expand"},
		"just below repeats":         {object + "{" + strings.Repeat("a,", 201) + "}", ""},
		"just below aliases":         {object + aliases(1<<16, 16), ""},
		"many just below aliases":    {strings.Repeat(object+aliases(50_000, 20)+"\n---\n", 20), "together grow"},
		"just below growth in Lists": {strings.Repeat(inLists+"\n---\n", 2) + longComment, "fit in a Secret"},
		"just below keys":            {object + wideMaps(1, 5000), ""},
		"just below separators":      {object + "[" + strings.Repeat("{a},", 124_900) + "]", ""},
		"empty containers in JSON":   {pod + strings.Repeat("{},", 340_000) + "{}]}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newHostCluster(t)
			manifests := &corev1.ConfigMap{Data: map[string]string{"addon.yaml": input.text}}
			manifests.Name = "addons"
			_, err := c.Kube.CoreV1().ConfigMaps(c.team).Create(t.Context(), manifests, metav1.CreateOptions{})
			c.must(err)
			api, began := c.Guest.GuestclusterV1alpha1(), time.Now()
			for n := range copies {
				instance := &v1alpha1.ClusterInstance{}
				instance.Name = fmt.Sprint("hosts-", n)
				instance.Spec = v1alpha1.ClusterInstanceSpec{Type: v1alpha1.TypeHost, Template: broker.HostPool(1, 1).Template}
				instance.Spec.Template.Host.ManifestsRef = &v1alpha1.LocalReference{Name: manifests.Name}
				_, err = api.ClusterInstances(c.team).Create(t.Context(), instance, metav1.CreateOptions{})
				c.must(err)
			}
			for n := range copies {
				broker.Await(t, api.ClusterInstances(c.team), fmt.Sprint("hosts-", n), func(i *v1alpha1.ClusterInstance, _ bool) string {
					waits := strings.Contains(fmt.Sprint(i.Status.Conditions), string(v1alpha1.ReasonWaitingForHosts))
					return input.lacksVerdict(i.Status.Conditions, waits)
				})
			}
			c.checkPeak(began)
		})
	}
}

// newHostCluster has a paused inventory, so that accepted objects wait for a host.
func newHostCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.addInventory(c.team)
	return c
}

func (input yamlInput) lacksVerdict(conditions []metav1.Condition, accepted bool) string {
	refused := input.refusal != "" && strings.Contains(fmt.Sprint(conditions), input.refusal)
	if refused || accepted && input.refusal == "" {
		return ""
	}
	return fmt.Sprintf("it has the conditions %v", conditions)
}

func (c *cluster) checkPeak(began time.Time) {
	c.t.Helper()
	took, peak := time.Since(began).Round(100*time.Millisecond), c.peakAfterBind()
	c.t.Logf("the peak went from %.0f to %.0f MiB; %d verdicts took %s", c.baseline, peak, copies, took)
	if peak > maxPeak {
		c.t.Errorf("the peak is %.0f MiB, want at most %d", peak, maxPeak)
	}
}
