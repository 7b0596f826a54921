package broker_test

import (
	"fmt"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestEditedTemplateAndAProvisioningInstance(t *testing.T) {
	t.Parallel()
	const metadata = `{"labels": {"chart": "2"}, "annotations": {"team": "b"}}`
	for name, row := range map[string]struct {
		template               string
		waits, blocked, serves bool
	}{
		"new metadata while a lease waits":    {template: metadata, waits: true, serves: true},
		"new metadata without a lease":        {template: metadata},
		"new metadata for a blocked instance": {template: metadata, waits: true, blocked: true},
		"another change while a lease waits":  {template: `{"ocpVersion": "4.23.0"}`, waits: true},
	} {
		for _, strategy := range []v1alpha1.UpdateStrategy{v1alpha1.UpdateOnReplenish, v1alpha1.UpdateRecreate} {
			runInMemory(t, fmt.Sprint(name, "/", strategy), func(t *testing.T) {
				w := podWorld{newWorld(t, always(broker.Act{Delay: 5 * time.Minute}))}
				w.enable()
				w.start()
				w.podPool(1, "")
				w.patchPoolSpec(fmt.Sprintf(`{"updateStrategy": %q}`, strategy))
				time.Sleep(time.Minute)
				first := w.slot(0)
				if row.waits {
					w.lease(job, nil)
				}
				if row.blocked {
					w.report(w.nodes("0")[0], hangingSidecar)
				}
				time.Sleep(time.Minute)
				w.patchPoolSpec(`{"template": ` + row.template + `}`)
				time.Sleep(time.Minute)
				kept := w.slot(0).UID == first.UID
				if kept != row.serves {
					t.Fatalf("the instance is kept: %t", kept)
				}
				time.Sleep(2 * time.Minute)
				if row.serves {
					w.bound(job)
				}
				w.giveBack()
			})
		}
	}
}
