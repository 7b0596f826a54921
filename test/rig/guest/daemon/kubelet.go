//go:build linux

package daemon

import (
	"context"
	"io"
	"os"
	"time"
)

const kubeletDelay = 500 * time.Millisecond

// startKubelet also starts the static pods, which go on when it stops.
func (d *daemon) startKubelet() (stop context.CancelFunc, err error) {
	log, err := os.OpenFile("/var/log/units/kubelet.service.log", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	d.cluster.LogTo(io.MultiWriter(os.Stderr, log))
	select {
	case <-d.ctx.Done():
		return nil, d.ctx.Err()
	case <-time.After(kubeletDelay):
	}
	if d.pods == nil {
		ctx, cancel := context.WithCancel(d.ctx)
		d.pods = cancel
		go d.cluster.RunStaticPods(ctx)
	}
	ctx, cancel := context.WithCancel(d.ctx)
	go d.cluster.RunKubelet(ctx)
	return cancel, nil
}
