package instance

import (
	"context"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/internal/expose"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// Config is what the reconciler needs beyond injected clients. Zero fields
// have working defaults.
type Config struct {
	// Dial replaces the dialer of the default prober.
	Dial probe.DialFunc
	// NewProber replaces the default prober; notify enqueues an instance.
	NewProber func(ctx context.Context, notify func(types.NamespacedName)) probe.Prober
}

type configKey struct{}

// WithConfig hands a Config to NewController.
func WithConfig(ctx context.Context, c Config) context.Context {
	return context.WithValue(expose.WithDial(ctx, c.Dial), configKey{}, c)
}

func configFrom(ctx context.Context) Config {
	c, _ := ctx.Value(configKey{}).(Config)
	if c.NewProber == nil {
		options := probe.Options{Clock: clocks.From(ctx), Dial: c.Dial}
		c.NewProber = func(ctx context.Context, notify func(types.NamespacedName)) probe.Prober {
			return probe.Start(ctx, options, notify)
		}
	}
	return c
}
