package formcluster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestStorageIsOptionalAndPrecedesTheManifests(t *testing.T) {
	for storage, want := range map[v1alpha1.ClusterStorage]bool{"": false, v1alpha1.StorageNone: false, v1alpha1.StorageLocalPath: true} {
		p := newProvisioner()
		p.job.Template.Storage, p.manifests = storage, []manifest.Object{{Name: "own"}}
		if err := p.addStorage(); err != nil {
			t.Fatal(err)
		}
		var all strings.Builder
		for _, o := range p.manifests {
			all.Write(o.JSON)
		}
		if strings.Contains(all.String(), "/var/lib/guestcluster/work/volumes") != want || p.manifests[len(p.manifests)-1].Name != "own" {
			t.Errorf("storage %q: %s", storage, &all)
		}
	}
}

func TestStorageWithoutItsImageIsNamed(t *testing.T) {
	p := withGuest(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != podsPath {
			fmt.Fprint(w, `{"spec":{"replicas":1}}`)
			return
		}
		fmt.Fprint(w, `{"items":[{"metadata":{"namespace":"local-path-storage","name":"a"},
			"status":{"containerStatuses":[{"state":{"waiting":{"reason":"ErrImagePull","message":"no such host"}}}]}}]}`)
	})
	p.job.Template.Storage, p.readyTimeout = v1alpha1.StorageLocalPath, podInterval/10
	wantError(t, p.waitForStorage(t.Context()), step.ExitTimeout, "template.host.storage is not ready; pod local-path-storage/a: ErrImagePull: no such host")
}
