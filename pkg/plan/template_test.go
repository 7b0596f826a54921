package plan

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func hashedPool(spec v1alpha1.ClusterPoolSpec) *v1alpha1.ClusterPool {
	return &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{UID: "2f1e6d3c-0000-4000-8000-000000000001"}, Spec: spec}
}

func hashed(t *testing.T, spec v1alpha1.ClusterPoolSpec) string {
	t.Helper()
	hash, err := TemplateHash(hashedPool(spec))
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

func crcSpec() v1alpha1.ClusterPoolSpec {
	memory, volume := resource.MustParse("14Gi"), resource.MustParse("80Gi")
	return v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCRC, MaxSize: 3, Template: v1alpha1.ClusterTemplate{
		CRCVersion: "4.19.3", CRCArch: "amd64", Memory: &memory, Cores: 4, RootVolumeSize: &volume,
		VMNodeSelector: map[string]v1alpha1.LabelValue{"b": "2", "a": "1"}, PullSecretRef: &v1alpha1.LocalReference{Name: "pull-secret"},
	}}
}

func customSpec() v1alpha1.ClusterPoolSpec {
	return v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom, MaxSize: 3,
		Provisioning: &v1alpha1.Provisioning{Pipeline: "provision-demo"},
		Template:     v1alpha1.ClusterTemplate{Params: map[string]v1alpha1.ParamValue{"image": "example.com/guest"}}}
}

// TestTemplateHashIsPinned fails when a change of the code would make every
// spare of every pool stale. Do not update the values: keep the hash.
func TestTemplateHashIsPinned(t *testing.T) {
	tests := map[string]struct {
		spec v1alpha1.ClusterPoolSpec
		want string
	}{
		"a crc pool":    {spec: crcSpec(), want: "245aa272469209fb3db4ad72b1d3c601"},
		"a custom pool": {spec: customSpec(), want: "3d63af20c6a2cec9ef64461addf51157"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if got := hashed(t, tt.spec); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func TestTemplateHashSeesWhatInstancesAreMadeFrom(t *testing.T) {
	type spec = v1alpha1.ClusterPoolSpec
	tests := map[string]struct {
		change func(*spec)
		same   bool
	}{
		"the bundle's version":      {change: func(s *spec) { s.Template.CRCVersion = "4.19.4" }},
		"the memory":                {change: func(s *spec) { q := resource.MustParse("16Gi"); s.Template.Memory = &q }},
		"another Pipeline":          {change: func(s *spec) { s.Provisioning = &v1alpha1.Provisioning{Pipeline: "mine"} }},
		"a param":                   {change: func(s *spec) { s.Template.Params = map[string]v1alpha1.ParamValue{"a": "b"} }},
		"the same Pipeline by name": {change: func(s *spec) { s.Provisioning = &v1alpha1.Provisioning{Pipeline: "provision-crc"} }, same: true},
		"the breaker's limit":       {change: func(s *spec) { s.Provisioning = &v1alpha1.Provisioning{RetryLimit: 9} }, same: true},
		"the sizes":                 {change: func(s *spec) { s.MinSize, s.WarmSpares, s.MaxSize = 1, 2, 9 }, same: true},
		"an empty map":              {change: func(s *spec) { s.Template.Params = map[string]v1alpha1.ParamValue{} }, same: true},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			spec := crcSpec()
			tt.change(&spec)
			if same := hashed(t, spec) == hashed(t, crcSpec()); same != tt.same {
				t.Errorf("hash stays the same: %t, want %t", same, tt.same)
			}
		})
	}
}

func TestTemplateHashIsKeyedByPool(t *testing.T) {
	pool := hashedPool(crcSpec())
	pool.UID = "another"
	other, err := TemplateHash(pool)
	if err != nil || other == hashed(t, crcSpec()) {
		t.Errorf("two pools share the hash %s (%v)", other, err)
	}
}

func TestInputsHash(t *testing.T) {
	const pullSecret, another = `{"auths": {"quay.io": {"auth": "YTpi"}}}`, `{"auths": {"quay.io": {"auth": "YTpj"}}}`
	good := PoolInputs{PullSecret: []byte(pullSecret), Bundle: "5a1e"}
	tests := map[string]struct {
		in          PoolInputs
		known, same bool
	}{
		"the same":                   {in: good, known: true, same: true},
		"another pull secret":        {in: PoolInputs{PullSecret: []byte(another), Bundle: "5a1e"}, known: true},
		"a bundle made anew":         {in: PoolInputs{PullSecret: []byte(pullSecret), Bundle: "5a1f"}, known: true},
		"a key instead of a bundle":  {in: PoolInputs{PullSecret: []byte(pullSecret), BootKey: []byte("key")}, known: true},
		"no pull secret for a while": {in: PoolInputs{Bundle: "5a1e"}, same: true},
		"a pull secret that is none": {in: PoolInputs{PullSecret: []byte("{}"), Bundle: "5a1e"}, same: true},
		"neither bundle nor key":     {in: PoolInputs{PullSecret: []byte(pullSecret)}, same: true},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			pool := hashedPool(crcSpec())
			first, known := InputsHash(pool, good)
			if !known || first == "" {
				t.Fatalf("good inputs have the hash %q, known: %t", first, known)
			}
			without := hashed(t, pool.Spec)
			pool.Status.InputsHash = first
			if with, err := TemplateHash(pool); err != nil || with == without {
				t.Errorf("the template's hash leaves the inputs out (%v)", err)
			}
			got, known := InputsHash(pool, tt.in)
			if known != tt.known || (got == first) != tt.same {
				t.Errorf("hash %q after %q, known: %t; want the same: %t, known: %t", got, first, known, tt.same, tt.known)
			}
		})
	}
}

// Every field of the template must vanish when it is zero, or adding an
// optional field in an upgrade would make all spares stale.
func TestTemplateLeavesZeroFieldsOut(t *testing.T) {
	text, err := json.Marshal(v1alpha1.ClusterTemplate{})
	if err != nil || string(text) != "{}" {
		t.Errorf("the zero template is %s (%v)", text, err)
	}
	template := reflect.TypeFor[v1alpha1.ClusterTemplate]()
	for n := range template.NumField() {
		field := template.Field(n)
		if !strings.Contains(field.Tag.Get("json"), ",omitempty") || field.Type.Kind() == reflect.Struct {
			t.Errorf("field %s is written when it is zero", field.Name)
		}
	}
}

func TestOutdated(t *testing.T) {
	tests := map[string]struct {
		change func(*v1alpha1.ClusterPool, *v1alpha1.ClusterInstance)
		want   bool
	}{
		"the same":                             {func(*v1alpha1.ClusterPool, *v1alpha1.ClusterInstance) {}, false},
		"another pull secret while it is made": {func(p *v1alpha1.ClusterPool, _ *v1alpha1.ClusterInstance) { p.Status.InputsHash = "other" }, false},
		"another template while it is made":    {func(p *v1alpha1.ClusterPool, _ *v1alpha1.ClusterInstance) { p.Spec.Template.Cores = 8 }, true},
		"another pull secret before its run": {func(p *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) {
			p.Status.InputsHash, i.Status.Run = "other", nil
		}, true},
		"another pull secret of a spare": {func(p *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) {
			p.Status.InputsHash, i.Status.ReadyTime = "other", &metav1.Time{}
		}, true},
		"another pull secret after a failure": {func(p *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) {
			p.Status.InputsHash, i.Status.Failure = "other", &v1alpha1.FailureStatus{}
		}, true},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			pool := hashedPool(crcSpec())
			hash, err := TemplateHash(pool)
			if err != nil {
				t.Fatal(err)
			}
			i := &v1alpha1.ClusterInstance{Spec: v1alpha1.ClusterInstanceSpec{Type: pool.Spec.Type, Template: *pool.Spec.Template.DeepCopy()}}
			i.Annotations = map[string]string{guestcluster.TemplateHashAnnotation: hash}
			i.MarkRun(v1alpha1.RunStatus{UID: "run"})
			tt.change(pool, i)
			if hash, err = TemplateHash(pool); err != nil || Outdated(pool, i, hash) != tt.want {
				t.Errorf("outdated: %t (%v)", !tt.want, err)
			}
		})
	}
}

func TestIsStale(t *testing.T) {
	i := &v1alpha1.ClusterInstance{}
	if !IsStale(i, "h") {
		t.Error("an instance without a hash is current")
	}
	i.Annotations = map[string]string{guestcluster.TemplateHashAnnotation: "h"}
	if IsStale(i, "h") || !IsStale(i, "other") {
		t.Error("the annotation does not decide")
	}
}
