//go:build e2e

package hosttests_test

import (
	"fmt"
	"strings"
)

const mountWrapper = `set -e
cp /usr/local/bin/kubeadm /run/kubeadm
cat >/run/wrapper <<'EOF'
#!/bin/sh
/run/kubeadm "$@" || exit
%s
EOF
chmod +x /run/wrapper
mount --bind /run/wrapper /usr/local/bin/kubeadm`

// wrapKubeadm makes host i run a script after each successful run of kubeadm. Call it before the step starts.
func (c *cluster) wrapKubeadm(i int, script string) {
	c.wrappers = append(c.wrappers, &kubeadmWrapper{cluster: c, index: i, script: script})
}

// kubeadmWrapper reads the step's output, and mounts a wrapper over kubeadm when the step first reports the host as
// installed. The step waits for each write, so it cannot start kubeadm before the wrapper is in place.
type kubeadmWrapper struct {
	cluster *cluster
	index   int
	script  string
	mounted bool
}

func (w *kubeadmWrapper) Write(line []byte) (int, error) {
	c := w.cluster
	host := c.hosts[w.index]
	if !w.mounted && strings.HasPrefix(string(line), "host "+host.Name()+": installed") {
		w.mounted = true
		if _, err := host.Run(c.ctx, fmt.Sprintf(mountWrapper, w.script)); err != nil {
			c.t.Errorf("wrap kubeadm on %s: %v", host.Name(), err)
		}
	}
	return len(line), nil
}
