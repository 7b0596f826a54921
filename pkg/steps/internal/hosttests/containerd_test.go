//go:build e2e

package hosttests_test

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	podSecret      = "value-of-a-secret"
	containerdDB   = "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db"
	bindContainerd = "mkdir -p /srv/containerd /var/lib/containerd; mount --bind /srv/containerd /var/lib/containerd"
	linkContainerd = "mkdir -p /srv/containerd; ln -s /srv/containerd /var/lib/containerd"
)

// runPodWithSecret starts a pod on a Machine's control plane, with podSecret in its environment.
func (c *cluster) runPodWithSecret() {
	c.t.Helper()
	config, err := clientcmd.RESTConfigFromKubeConfig([]byte(c.sh(0, "cat /etc/kubernetes/admin.conf")))
	c.must(err)
	config.Dial = c.dial
	client, team := corev1client.NewForConfigOrDie(config), metav1.ObjectMeta{Name: "team"}
	secret := &corev1.Secret{ObjectMeta: team, StringData: map[string]string{"TOKEN": podSecret}}
	_, err = client.Secrets("default").Create(c.ctx, secret, metav1.CreateOptions{})
	c.must(err)
	source := &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: secret.Name}}
	pod := &corev1.Pod{ObjectMeta: team, Spec: corev1.PodSpec{
		NodeName: c.sh(0, "hostname"), HostNetwork: true,
		Containers: []corev1.Container{{
			Name: "reader", Image: hosts.WorkloadImage, Command: []string{"sleep", "3600"},
			EnvFrom: []corev1.EnvFromSource{{SecretRef: source}},
		}},
	}}
	// The pod is refused until the namespace has its default ServiceAccount.
	c.eventually(func(ctx context.Context) error {
		_, err := client.Pods("default").Create(ctx, pod, metav1.CreateOptions{})
		return err
	})
	c.await(0, "pgrep -xf 'sleep 3600'")
}

func TestResetDeletesSecretsInAMovedContainerdAndKubelet(t *testing.T) {
	c := newCluster(newWorld(t, 48))
	// The disk is in /var/lib, because the rest of a test host is an overlay, which cannot hold a container's files.
	c.must(<-c.bootstrap(c.ctx, movedMachine("", "systemctl stop containerd", "mkdir -p /var/lib/disk /var/lib/kubelet",
		`echo '{"auths": {}}' >/var/lib/kubelet/config.json`,
		"cd /var/lib; for name in containerd kubelet; do cp -a $name disk; mount --bind disk/$name $name; done",
		"systemctl start containerd")))
	c.runPodWithSecret()
	c.sh(0, "grep -q "+podSecret+" "+containerdDB+"; echo owner >/var/lib/disk/containerd/notes")
	c.release()
	c.equal("files with the Secret", c.sh(0, "grep -rl "+podSecret+" /var/lib/disk || true"), "")
	c.equal("the kubelet's login", c.sh(0, "find /var/lib/disk/kubelet -name config.json"), "")
	c.equal("in containerd's directory", c.sh(0, "cd /var/lib/disk/containerd; find . ! -type d | head"), "./notes")
}

// movedContainerd returns a cloud-config that moves containerd's directory with a script, and creates a container.
func movedContainerd(script string) string {
	return cloudConfig(nil, "systemctl stop containerd; rm -r /var/lib/containerd\n"+script+`
systemctl start containerd; ctr containers create --env TOKEN=`+podSecret+` --rootfs /mnt reader
grep -q `+podSecret+" "+containerdDB)
}

func TestResetFindsContainerdsMovedData(t *testing.T) {
	w := newWorld(t, 49)
	const image = "/srv/containerd/io.containerd.content.v1.content/image"
	for name, tt := range map[string]struct {
		before, script, afterwards, wantLeft string
		reboots                              bool
	}{
		"a link moves it":      {script: linkContainerd},
		"a reboot unmounts it": {script: bindContainerd, reboots: true},
		"an earlier release has recorded only etcd's data": {
			script:     bindContainerd + "; mkdir /srv/etcd; ln -s /srv/etcd /var/lib/etcd; " + simulatedEtcd,
			afterwards: "sed -i /containerd-data/d " + recordFile,
		},
		"the owner had images there": {
			before: "install -D /dev/null " + image, script: bindContainerd, wantLeft: image,
		},
	} {
		w.run(name, func(*testing.T) {
			c := newCluster(w)
			c.sh(0, "rm -rf /srv/*; "+tt.before)
			c.must(<-c.bootstrap(c.ctx, movedContainerd(tt.script)))
			c.sh(0, tt.afterwards)
			if tt.reboots {
				c.reboot(0)
			}
			c.release()
			c.equal("left", c.sh(0, "find /srv ! -type d"), tt.wantLeft)
		})
	}
}

func TestAMissingDiskOfContainerdQuarantinesTheHost(t *testing.T) {
	c := newCluster(newWorld(t, 49))
	target := c.job.Nodes[0].Target
	// Only a directory of the disk is at containerd's path, so mounting the disk itself there would not help.
	mount := strings.ReplaceAll(mountDisk, "/var/lib/etcd", "/mnt") +
		"; mkdir -p /mnt/images /var/lib/containerd; mount --bind /mnt/images /var/lib/containerd"
	c.sh(0, createDisk)
	c.must(<-c.bootstrap(c.ctx, movedContainerd(mount)))
	c.reboot(0)
	c.wantReport(c.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonResetFailed,
		"mounted at /var/lib/containerd; repeat the commands that mounted it")
	c.sh(0, mount)
	c.wantDifferences(c.reset(target, v1alpha1.HostResetNormal), "new mount /mnt")
	c.equal("on the disk", c.sh(0, "find /mnt ! -type d; umount /mnt"), "")
	c.release()
}
