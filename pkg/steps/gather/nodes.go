package gather

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/steps/step"
)

// These scripts only read. Each command has its own timeout, because the program that it asks may hang.
const (
	journalScript = `systemctl --no-pager --failed --plain --no-legend
journalctl --no-pager --boot --lines=150 --unit=kubelet --unit=containerd`
	// The kubelet names each log after its container's restart count, and keeps the last two.
	containersScript = `shopt -s nullglob
for container in /var/log/pods/*/*/; do
  restarts=("$container"[1-9]*.log)
  ((${#restarts[@]} == 0)) || tail --verbose --lines=10 "$container"*.log | cut --characters=-400
done
! type -P crictl >/dev/null || timeout 5 crictl ps --all`
	clusterScript = `export KUBECONFIG=/etc/kubernetes/admin.conf
timeout 5 kubectl get nodes,pods --all-namespaces --output wide
timeout 5 kubectl events --all-namespaces --types Warning | tail -n 40`
)

// nodes reads the node pods of a cluster of type pod.
type nodes struct {
	*cluster
	client *rest.RESTClient
	// secrets are the files from Secrets, which a program on a node may quote.
	secrets []string
}

// nodeParts begins with the control plane, so that the size limit omits workers first.
func (c *cluster) nodeParts(identityDir string) ([]part, error) {
	job, secrets, err := readJob(identityDir)
	if err != nil {
		return nil, step.InfraError("read the job from the identity Secret: %w", err)
	}
	client, err := bootstrap.NewClient(c.config)
	if err != nil {
		return nil, err
	}
	n := &nodes{c, client, secrets}
	parts := []part{{key: "events.txt", limit: 16 << 10, newest: true, ask: c.listEvents}}
	for index, pod := range job.Pods {
		name := podnode.Name(index)
		if index == 0 {
			parts = append(parts, part{key: "cluster.txt", limit: 16 << 10, ask: n.run(pod, clusterScript)})
		}
		parts = append(parts,
			part{key: name + "-pod.json", limit: 4 << 10, ask: n.podStatus(pod)},
			part{key: name + "-console.txt", limit: 8 << 10, newest: true, ask: n.console(pod)},
			part{key: name + "-journal.txt", limit: 24 << 10, newest: true, ask: n.run(pod, journalScript)},
			part{key: name + "-containers.txt", limit: 16 << 10, ask: n.run(pod, containersScript)},
		)
	}
	return parts, nil
}

func readJob(identityDir string) (job podjob.Job, secrets []string, err error) {
	raw, err := os.ReadFile(filepath.Join(identityDir, podjob.Key))
	if err != nil {
		return job, nil, err
	}
	err = json.Unmarshal(raw, &job)
	for index, file := range job.Files {
		if err == nil && file.Secret {
			raw, err = os.ReadFile(filepath.Join(identityDir, podjob.FileKey(index)))
			secrets = append(secrets, string(raw))
		}
	}
	return job, secrets, err
}

func (n *nodes) request(pod, subresource string) *rest.Request {
	return n.client.Get().AbsPath("/api/v1/namespaces", n.namespace, "pods", pod, subresource)
}

func (n *nodes) hide(text string) string { return podlog.Hide(printable.Text(text), n.secrets) }

func (n *nodes) podStatus(pod string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		object, err := bootstrap.Read[status](ctx, n.request(pod, ""))
		return n.hide(string(object.Status)), err
	}
}

func (n *nodes) console(pod string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		text, err := n.request(pod, "log").Param("container", podjob.Container).Param("tailLines", "200").DoRaw(ctx)
		return n.hide(string(text)), err
	}
}

func (n *nodes) run(pod, script string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		out, err := podexec.Run(ctx, n.config, n.request(pod, "exec").URL(), podexec.Command{
			Container: podjob.Container, Args: []string{"bash", "-c", "{\n" + script + "\n} 2>&1 | tail -c 1M"},
		})
		return n.hide(out.Stdout), err
	}
}
