package plan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostSync is what brings an inventory's Hosts in line with its entries.
type HostSync struct {
	Create, Delete []*v1alpha1.Host
	Update         []HostUpdate
	// Problems names the entries that were skipped.
	Problems []string
}

// HostUpdate is a Host as it was read, and a changed copy.
type HostUpdate struct{ From, To *v1alpha1.Host }

// SyncHosts compares an inventory with the Hosts that refer to it. An invalid
// entry affects no other, and its existing Host stays as it is.
func SyncHosts(inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) HostSync {
	var sync HostSync
	entries := inventory.Spec.Hosts
	if inventory.DeletionTimestamp != nil {
		entries = nil
	} else if inventory.Spec.Paused {
		return sync
	}
	if problem := childTemplateProblem(inventory.Spec.Template); problem != "" {
		sync.Problems = append(sync.Problems, "spec."+problem)
	}
	if value, set := inventory.Annotations[addressSourceAnnotation]; set && chosenAddressSource(inventory) == "" {
		sync.Problems = append(sync.Problems, fmt.Sprintf("the annotation %s is %.40q; set it to DefaultRoute or SSH", addressSourceAnnotation, value))
	}
	existing, listed := map[string]*v1alpha1.Host{}, map[string]bool{}
	for _, h := range hosts {
		existing[h.Name] = h
	}
	source := nodeAddressSource(hosts)
	for n, entry := range entries {
		name, problem := hostName(inventory.Name, entry.SSHAddress), entryLabelProblem(entry.Labels)
		if listed[name] {
			problem = "the address is listed twice"
		}
		listed[name] = true
		switch h := existing[name]; {
		case problem != "":
			sync.Problems = append(sync.Problems, fmt.Sprintf("spec.hosts[%d] (%s): %s", n, entry.Address, problem))
		case h == nil:
			sync.Create = append(sync.Create, syncedHost(inventory, entry, &v1alpha1.Host{
				Namespace: inventory.Namespace, Name: name,
				Spec: v1alpha1.HostSpec{InventoryRef: v1alpha1.LocalReference{Name: inventory.Name}, HostSettings: entry.HostSettings, NodeAddressSource: source},
			}))
		default:
			if !inSync(inventory, entry, h) {
				sync.Update = append(sync.Update, HostUpdate{From: h, To: syncedHost(inventory, entry, h.DeepCopy())})
			}
		}
	}
	for _, h := range hosts {
		if !listed[h.Name] && h.DeletionTimestamp == nil && metav1.IsControlledBy(h, inventory) {
			sync.Delete = append(sync.Delete, h)
		}
	}
	return sync
}

// inSync says whether syncedHost would leave h as it is. Each reconcile of an inventory asks
// for all of its Hosts, so it leaves out the status, and tries the faster comparison first.
func inSync(inventory *v1alpha1.HostInventory, entry v1alpha1.HostEntry, h *v1alpha1.Host) bool {
	is := &v1alpha1.Host{ObjectMeta: h.ObjectMeta, Spec: h.Spec}
	want := syncedHost(inventory, entry, is.DeepCopy())
	return reflect.DeepEqual(is, want) || equality.Semantic.DeepEqual(is, want)
}

// addressSourceAnnotation on an inventory sets spec.nodeAddressSource of its free Hosts.
const addressSourceAnnotation = guestcluster.GroupName + "/node-address-source"

// chosenAddressSource is empty unless the inventory has a valid addressSourceAnnotation.
func chosenAddressSource(inventory *v1alpha1.HostInventory) v1alpha1.NodeAddressSource {
	source := v1alpha1.NodeAddressSource(inventory.Annotations[addressSourceAnnotation])
	if source != v1alpha1.NodeAddressFromDefaultRoute && source != v1alpha1.NodeAddressFromSSH {
		return ""
	}
	return source
}

// nodeAddressSource is the rule for an inventory's new Hosts. While an older Host has its Node on
// the default route's network and SSH on another, new ones follow it, so that their Nodes share a network.
func nodeAddressSource(hosts []*v1alpha1.Host) v1alpha1.NodeAddressSource {
	for _, h := range hosts {
		info := h.Status.NodeInfo
		if h.Spec.NodeAddressSource == v1alpha1.NodeAddressFromSSH || h.Spec.NodeAddress != "" || info == nil || info.InternalIP == "" || info.InternalIP == h.Spec.Address {
			continue
		}
		if info.Network == nil || (info.Network.SSHIP != "" && info.Network.SSHIP != info.InternalIP) {
			return v1alpha1.NodeAddressFromDefaultRoute
		}
	}
	return v1alpha1.NodeAddressFromSSH
}

// syncedHost applies an entry to h, and adopts a restored Host. What selected
// the host stays fixed while it has a consumer.
func syncedHost(inventory *v1alpha1.HostInventory, entry v1alpha1.HostEntry, h *v1alpha1.Host) *v1alpha1.Host {
	h.OwnerReferences = []metav1.OwnerReference{inventory.OwnerReference()}
	if h.DeletionTimestamp == nil && !slices.Contains(h.Finalizers, guestcluster.HostFinalizer) {
		h.Finalizers = append(h.Finalizers, guestcluster.HostFinalizer)
	}
	metav1.SetMetaDataLabel(&h.ObjectMeta, guestcluster.InventoryLabel, inventory.Name)
	h.Spec.CredentialsRef, h.Spec.Paused = entry.CredentialsRef, entry.Paused
	if h.Spec.ConsumerRef != nil {
		return h
	}
	h.Spec.KubernetesVersion, h.Spec.NodeAddress = entry.KubernetesVersion, entry.NodeAddress
	h.Spec.NodeAddressSource = cmp.Or(chosenAddressSource(inventory), h.Spec.NodeAddressSource)
	if childTemplateProblem(inventory.Spec.Template) == "" {
		maps.DeleteFunc(h.Labels, func(key, _ string) bool { return !reservedLabel(key) })
	}
	for key, value := range entry.Labels {
		h.Labels[key] = string(value)
	}
	h.ObjectMeta = InventoryTemplate(inventory).Meta(h.ObjectMeta)
	return h
}

func reservedLabel(key string) bool { return strings.HasPrefix(key, guestcluster.GroupName+"/") }

func entryLabelProblem(labels map[string]v1alpha1.LabelValue) string {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if reservedLabel(key) {
			return fmt.Sprintf("label %q has the reserved prefix %s/", key, guestcluster.GroupName)
		}
		if problems := append(content.IsLabelKey(key), content.IsLabelValue(string(labels[key]))...); len(problems) > 0 {
			return fmt.Sprintf("label %q: %s", key, problems[0])
		}
	}
	return ""
}

// hostName is a DNS label, as it also names the Node. Spellings of one address share it.
func hostName(inventory string, a v1alpha1.SSHAddress) string {
	address := strings.TrimSuffix(strings.ToLower(a.Address), ".")
	if ip, err := netip.ParseAddr(address); err == nil {
		address = ip.String()
	}
	words := strings.FieldsFunc(inventory+"-"+address, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%s/%d", inventory, address, a.Port))
	return fmt.Sprintf("%s-%x", strings.TrimRight(v1alpha1.Truncate(strings.Join(words, "-"), 46), "-"), sum[:4])
}
