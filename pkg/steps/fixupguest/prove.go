package fixupguest

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// prove looks at everything once more after the operators had their say: they
// may have brought something back.
func (f *fixup) prove(ctx context.Context) error {
	for _, check := range []func(context.Context) error{f.proveAdmin, f.proveKubelet, f.waitForDates, f.proveKeys} {
		if err := check(ctx); err != nil {
			return err
		}
	}
	fmt.Fprintln(f.out, "the bundle's SSH key and kubeconfig are revoked, and the kubelet is enabled")
	return nil
}

// proveKeys repeats the swap, which tries both keys and writes only what differs.
func (f *fixup) proveKeys(ctx context.Context) error {
	alive, err := f.dialer.Accepts(ctx, f.id.bootKey)
	if err != nil {
		return err
	}
	if alive {
		fmt.Fprintln(f.out, "the bundle's SSH key is accepted again: replacing it again")
	}
	return f.swapKeys(ctx)
}

func (f *fixup) proveAdmin(ctx context.Context) error {
	var seen corev1.ConfigMap
	err := f.within(ctx, func(api *guest.API) error { return api.Get(ctx, configMaps+"/"+adminCAName, &seen) })
	if err != nil {
		return err
	}
	if seen.Data[adminCAKey] != string(f.id.adminCA) {
		return step.InfraError("ConfigMap %s of the guest was changed after it was set: something else is also configuring the guest", adminCAName)
	}
	if f.door.HasOwn() {
		return nil // it was seen dead before the guest's kubeconfig was rewritten
	}
	return f.door.ProvesBundleDead(ctx)
}

func (f *fixup) proveKubelet(ctx context.Context) error {
	out, err := f.link.Try(ctx, guest.Command{Doing: "check whether the kubelet is enabled", Line: "systemctl is-enabled kubelet"})
	if err == nil && (out.Code != 0 || strings.TrimSpace(string(out.Stdout)) != "enabled") {
		err = fmt.Errorf("the kubelet is %.40q, not enabled: the cluster would not start after a reboot", out.Stdout)
	}
	return err
}
