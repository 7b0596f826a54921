//go:build integration && !e2e

package bootstrap

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/inputs/manifests"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var goSyntax = regexp.MustCompile(`unmarshal|Go (struct|value)|interface ?\{|map\[|\[\]\w|%!|\b(v1|core|value)\.[a-zA-Z]{5}`)

// Both tools apply the same files under different names, in one cluster. kubectl runs once for all.
func TestHostManifestsAgreeWithKubectl(t *testing.T) {
	c := newServer(t)
	c.create(surroundings)
	output(t, c.kubectl("wait", "--for=condition=Established", "crd/widgets.example.com"))
	t.Run("accepted", c.testAccepted)
	t.Run("refused", c.testRefused)
	t.Run("retried", c.testRetried)
}

func (c *cluster) create(text string) {
	cmd := c.kubectl("create", "--validate=false", "-f", "-")
	cmd.Stdin = strings.NewReader(text)
	output(c.t, cmd)
}

// withNames returns a folder as one tool gets it.
func withNames(folder files, id, services string) files {
	octet := map[byte]string{'k': "11", 'g': "12"}[id[0]]
	// From 1.38, kubectl refuses an item of a typed List that omits its type. Users' files of that form must still work.
	itemType := map[byte]string{'k': `"apiVersion": "v1", "kind": "ConfigMap", `}[id[0]]
	result := files{}
	for name, text := range folder {
		text = strings.NewReplacer("NAME", id, "SERVICES", services, "OCTET", octet, "ITEMTYPE", itemType).Replace(text)
		for suffix, order := range map[string]unicode.Endianness{".le.yaml": unicode.LittleEndian, ".be.yaml": unicode.BigEndian} {
			if strings.HasSuffix(name, suffix) {
				text = utf16(order, text)
			}
		}
		result[name] = text
	}
	return result
}

// admit takes a folder the way of a pool: into a ConfigMap, through the controller's checks, and into the job of the step.
func admit(t *testing.T, folder files) ([]manifest.Object, error) {
	configMap := &corev1.ConfigMap{Data: files{}, BinaryData: map[string][]byte{}}
	for name, text := range folder {
		if utf8.ValidString(text) {
			configMap.Data[name] = text
		} else {
			configMap.BinaryData[name] = []byte(text)
		}
	}
	selected, objects, err := manifests.Read(configMap)
	if err != nil {
		return nil, err
	}
	present, err := manifest.Parse(one(surroundings))
	must(t, err)
	checked := manifests.Check(append(present, objects...), &v1alpha1.HostTemplate{})
	job, err := json.Marshal(selected)
	must(t, errors.Join(err, json.Unmarshal(job, &selected)))
	objects, err = manifest.Parse(selected)
	must(t, err)
	return objects, checked
}

// apply repeats the attempts of the step, for the given time at most.
func (c *cluster) apply(t *testing.T, objects []manifest.Object, limit time.Duration) error {
	client, err := bootstrap.NewClient(c.Config)
	must(t, err)
	m := bootstrap.Manifests{Pending: objects, Apply: true, Strict: true}
	for deadline := time.Now().Add(limit); ; time.Sleep(50 * time.Millisecond) {
		if err := m.Try(t.Context(), client); err == nil || errors.Is(err, bootstrap.ErrRejected) || time.Now().After(deadline) {
			return err
		}
	}
}

// stored returns the objects of each form as text, without what differs between two creations.
func (c *cluster) stored(t *testing.T) map[string]string {
	var list unstructured.UnstructuredList
	must(t, list.UnmarshalJSON([]byte(output(t, c.kubectl("get", "ns,cm,secret,sa,svc,pod,deploy,hpa,clusterrole,widget", "-A", "-o=json")))))
	result, ours := map[string]string{}, regexp.MustCompile(`^[kg]\d{3}`)
	for _, o := range list.Items {
		id := ours.FindString(o.GetName())
		if id == "" {
			continue
		}
		for field := range strings.FieldsSeq("uid resourceVersion generation creationTimestamp") {
			unstructured.RemoveNestedField(o.Object, "metadata", field)
		}
		annotations := o.GetAnnotations()
		if delete(annotations, corev1.LastAppliedConfigAnnotation); len(annotations) == 0 {
			annotations = nil
		}
		o.SetAnnotations(annotations)
		text, err := json.MarshalIndent(o.Object, "", " ")
		must(t, err)
		result[id] += strings.NewReplacer(id, "NAME", `.11"`, `.OCTET"`, `.12"`, `.OCTET"`).Replace(string(text))
	}
	return result
}

func (c *cluster) testAccepted(t *testing.T) {
	services := strings.TrimSuffix(output(t, c.kubectl("get", "service/kubernetes", "-o=jsonpath={.spec.clusterIP}")), ".1")
	names, dir, existing, folders := slices.Sorted(maps.Keys(accepted)), t.TempDir(), "", map[string]files{}
	for i, name := range names {
		for _, tool := range "kg" {
			id := fmt.Sprintf("%c%03d", tool, i)
			folders[id] = withNames(accepted[name], id, services)
			existing += folders[id]["existing"]
			if delete(folders[id], "existing"); tool == 'k' {
				folders[id].write(t, dir+"/"+id)
			}
		}
	}
	c.create(existing)
	if out, err := c.kubectl("apply", "--recursive", "-f", dir, "-o=name").CombinedOutput(); err != nil {
		t.Errorf("kubectl: %v\n%s", err, out)
	}
	// A step that was interrupted applies everything again.
	for attempt := range 2 {
		for i, name := range names {
			objects, err := admit(t, folders[fmt.Sprintf("g%03d", i)])
			if err == nil {
				err = c.apply(t, objects, 10*time.Second)
			}
			if err != nil {
				t.Errorf("%s, attempt %d: %v", name, attempt+1, err)
			}
		}
		stored := c.stored(t)
		for i, name := range names {
			want, got := stored[fmt.Sprintf("k%03d", i)], stored[fmt.Sprintf("g%03d", i)]
			agree := want == got
			if text := kept[name]; text != "" {
				agree = strings.Contains(got, text) && !strings.Contains(want, text)
			}
			if !agree || want == "" {
				t.Errorf("%s, attempt %d (-kubectl +ours):\n%s", name, attempt+1, cmp.Diff(want, got))
			}
		}
	}
}

func (c *cluster) testRefused(t *testing.T) {
	dir, i := t.TempDir(), 0
	for name, r := range refused {
		i++
		files{name + ".yaml": strings.ReplaceAll(r.text, "NAME", fmt.Sprint("refused-k", i))}.write(t, dir)
		objects, early := admit(t, one(strings.ReplaceAll(r.text, "NAME", fmt.Sprint("refused-g", i))))
		if (early != nil) != r.early {
			t.Errorf("%s: the pool's check gives %v", name, early)
		}
		late := c.apply(t, objects, 0)
		if len(objects) > 0 && !errors.Is(late, bootstrap.ErrRejected) {
			t.Errorf("%s is not rejected for good: %v", name, late)
		}
		check := func(err error, want string) {
			if err != nil && (!strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "a.yaml") || goSyntax.MatchString(err.Error())) {
				t.Errorf("%s: got %v, want %s", name, err, want)
			}
		}
		hint, differs := poolHints[name]
		if !differs {
			hint = r.want
		}
		check(early, hint)
		check(late, r.want)
	}
	if applied, err := c.kubectl("apply", "-f", dir).Output(); err == nil || len(applied) > 0 {
		t.Errorf("kubectl: %v\n%s", err, applied)
	}
}

// These files would need a second run of kubectl, or fail with it.
func (c *cluster) testRetried(t *testing.T) {
	orphans := object("v1", "ConfigMap", "by-operator", "a", "") + object("by-operator.example.com/v1", "Widget", "", "a", "")
	for name, tt := range map[string]struct {
		text string
		wait bool
	}{
		"a CRD after its object": {text: object("example.net/v1", "Widget", "", "a", "") + "---\n" + strings.ReplaceAll(widgets, "example.com", "example.net")},
		"exported from kubeadm":  {text: strings.ReplaceAll(named("v1", "ServiceAccount", origin, ""), "NAME", "default")},
		"too large for kubectl":  {text: object("v1", "ConfigMap", "", "large", "data: {a: "+strings.Repeat("a", 300000)+"}")},
		"what an operator adds":  {text: orphans + strings.ReplaceAll(deployment("", ""), "NAME", "operator"), wait: true},
	} {
		objects, err := admit(t, one(tt.text))
		must(t, err)
		if tt.wait {
			if err := c.apply(t, objects, 100*time.Millisecond); err == nil || errors.Is(err, bootstrap.ErrRejected) {
				t.Errorf("%s is not awaited: %v", name, err)
			}
		} else if err := c.apply(t, objects, 30*time.Second); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
