//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// forwardScript prints the HTTP status of a request through a forward as user $3, or 000 if nothing answers.
const forwardScript = `log=$(mktemp)
kubectl port-forward -n $1 pod/$2 --as $3 :$4 >$log 2>&1 &
trap "kill $! 2>/dev/null || true; rm $log" EXIT
for _ in $(seq 150); do grep -q 'Forwarding from 127' $log && break; sleep 0.2; done
address=$(grep -o -m1 '127.0.0.1:[0-9]*' $log) || { cat $log; exit 1; }
curl --noproxy '*' --insecure --silent --max-time 10 --output /dev/null --write-out '%{http_code}' $5://$address$6 || true`

func TestPortForwardingNeedsTheGuestsCredentials(t *testing.T) {
	cloud := applyCloud(t, "")
	for pool, ns := range map[string]string{poolName: ciNamespace(t), cloudPool: cloud} {
		t.Run(pool, func(t *testing.T) {
			user := "system:serviceaccount:" + ns + ":pipeline"
			grant := fmt.Sprintf(`apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: %[1]s}
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: %[1]s}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: %[1]s}
subjects: [{kind: ServiceAccount, namespace: %[1]s, name: pipeline}]
`, ns)
			noError(t, rig.ApplyText(t.Context(), poolNamespace, grant))
			leases := rig.Guest.GuestclusterV1alpha1().ClusterLeases(ns)
			_, err := leases.Create(t.Context(), &v1alpha1.ClusterLease{
				ObjectMeta: metav1.ObjectMeta{Name: "forward"},
				Spec:       v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Namespace: poolNamespace, Name: pool}},
			}, metav1.CreateOptions{})
			noError(t, err)
			defer func() {
				noError(t, leases.Delete(t.Context(), "forward", metav1.DeleteOptions{}))
				_, err := rig.Exec(t.Context(), "", "kubectl", "delete", "role,rolebinding", ns, "-n", poolNamespace)
				noError(t, err)
			}()
			lease := waitLease(t, ns, "a bound lease", func(l *v1alpha1.ClusterLease) bool { return l.Status.Phase == v1alpha1.LeaseBound })

			selector := guestcluster.EndpointLabel + "=" + string(lease.Status.InstanceRef.UID)
			if pool == cloudPool {
				selector = "example.com/cloud-id"
			}
			pods, err := rig.Kube.CoreV1().Pods(poolNamespace).List(t.Context(), metav1.ListOptions{LabelSelector: selector})
			noError(t, err)
			if len(pods.Items) == 0 {
				t.Fatalf("no pod has the label %s", selector)
			}
			for request, want := range map[string]string{
				"6443 https /api/v1/secrets": "403", "2379 http /version": "000", "2380 http /version": "000", "10257 https /healthz": "000",
			} {
				args := append([]string{"sh", "-c", forwardScript, "sh", poolNamespace, pods.Items[0].Name, user}, strings.Fields(request)...)
				got, err := rig.Exec(t.Context(), "", args...)
				if err != nil || got != want {
					t.Errorf("%s: status %s, error %v; want %s", request, got, err, want)
				}
			}
		})
	}
}
