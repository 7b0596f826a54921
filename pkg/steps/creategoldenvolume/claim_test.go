package creategoldenvolume

import (
	"flag"
	"net/http"
	"strings"
	"testing"
	"time"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/step"
)

const classesPath = "/apis/storage.k8s.io/v1/storageclasses"

// built is the build time of the test bundle.
var built = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func TestAnExpiredBundleNeedsTheOverride(t *testing.T) {
	b := newBench(t)
	b.step.Now = func() time.Time { return built.AddDate(2, 0, 0) }
	if claim := b.run(step.ExitUser, "built on 2026-01-02", "allowExpiredBundle"); claim.Name != "" {
		t.Error("the volume was created")
	}
	options, flags := b.step.Options, flag.NewFlagSet("", flag.ContinueOnError)
	b.step.Bind(flags)
	b.step.Options = options
	if err := flags.Set("allow-expired-bundle", "true"); err != nil {
		t.Fatal(err)
	}
	b.run(0)
	if !strings.Contains(b.out.String(), "warning: bundle 4.22.7") {
		t.Errorf("no warning in %q", &b.out)
	}
}

func TestABundleThatCannotRenewIsNotDownloaded(t *testing.T) {
	b := newBench(t)
	b.step.Version = "4.19.3"
	b.run(step.ExitUser, "cannot renew", "allowExpiredBundle")
	if calls := b.mirror.Calls(); len(calls) > 0 {
		t.Errorf("requests: %q", calls)
	}
}

func TestTheDefaultClassForVirtualizationIsPreferred(t *testing.T) {
	for name, tt := range map[string]struct {
		given, want string
		forbidden   bool
	}{
		"the newest, then by name":  {want: "b"},
		"a given class wins":        {given: "mine", want: "mine"},
		"classes may not be listed": {forbidden: true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			for _, c := range []struct {
				name, virt string
				day        int
			}{{"a", "true", 0}, {"b", "true", 1}, {"c", "true", 1}, {"d", "false", 2}} {
				b.api.Put(classesPath+"/"+c.name, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{
					Name: c.name, CreationTimestamp: metav1.NewTime(built.AddDate(0, 0, c.day)),
					Annotations: map[string]string{"storageclass.kubevirt.io/is-default-virt-class": c.virt},
				}})
			}
			b.api.Before(func(w http.ResponseWriter, r *http.Request) bool {
				deny := tt.forbidden && r.URL.Path == classesPath
				if deny {
					fakeapi.Refuse(w, http.StatusForbidden, "forbidden")
				}
				return deny
			})
			b.step.StorageClass = tt.given
			if got := ptr.Deref(b.run(0).Spec.StorageClassName, ""); got != tt.want {
				t.Errorf("class %q, want %q", got, tt.want)
			}
		})
	}
}
