//go:build e2e

package hosts_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// simulators replace the tools that would change the kernel, which test hosts
// share with the machine. Each setting that is on is a file in /root/on.
const simulators = `mkdir -p /root/on /etc/selinux; cd /root/on; touch swap enforcing port=22 permanent-port=22
echo SELINUX=enforcing >/etc/selinux/config; systemd-run -q --unit firewalld sleep infinity
tool() { printf '#!/bin/bash\ncd /root/on\n%s\n' "$2" >/usr/local/sbin/$1; chmod +x /usr/local/sbin/$1; }
tool swapon 'if [[ $2 == "/swap file" ]]; then touch swap; elif [[ -e swap ]]; then echo "/swap\x20file"; fi'
tool swapoff 'rm swap'
tool getenforce '[[ -e enforcing ]] && echo Enforcing || echo Permissive'
tool setenforce 'if (($1)); then touch enforcing; else rm enforcing; fi'
tool modprobe 'touch "$2"'
tool rmmod 'rm "$2"'
tool firewall-cmd 'for a in "${@//\//_}"; do case $a in --permanent) p=permanent-;; --zone=*) p+=${a#*=}-;;
  --query-*) test -e $p${a#--*-};; --add-*) touch $p${a#--*-};; --remove-*) rm $p${a#--*-};; esac; done'`

func TestResetUndoesSimulatedSettings(t *testing.T) {
	w := newWorld(t, 32)
	w.sh(0, simulators)
	const settings = "ls /root/on | cat - /etc/selinux/config | xargs"
	before := w.sh(0, settings)
	target, _ := w.claim(0, `for attempt in 1 2; do
  disable_swap; selinux_permissive; load_module absent; load_module overlay
  firewalld_add '' port 22; firewalld_add '' port 6443; firewalld_add trusted masquerade ''
done`)
	const changed = "absent permanent-port=22 permanent-port=6443 permanent-trusted-masquerade port=22 port=6443 trusted-masquerade SELINUX=permissive"
	if diff := cmp.Diff(changed, w.sh(0, settings)); diff != "" {
		t.Error(diff)
	}
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	if diff := cmp.Diff(before, w.sh(0, settings)); diff != "" {
		t.Error(diff)
	}
}
