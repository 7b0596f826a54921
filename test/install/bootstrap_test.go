//go:build e2e

package install

// runReleasedBootstrap runs the archive's program, and the image as OpenShift's installer does:
// with arguments but no command or user, on assets that only root can read.
func (s shell) runReleasedBootstrap() {
	s.run(`dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT
		tar -xzf "$DIST/cluster-bootstrap_v0.1.0_linux_amd64.tar.gz" -C "$dir"; "$dir/cluster-bootstrap" version`, `Version: v0\.1\.0`)
	s.run(`kubectl() { "$RIG" exec -- kubectl --namespace default "$@"; }
trap 'kubectl logs in-place || true; kubectl delete pod,secret in-place --ignore-not-found' EXIT
kubectl create secret generic in-place --from-literal=key=k \
  --from-literal=master-update.fcc='{variant: fcos, version: 1.1.0, storage: {files: [{path: /key, contents: {local: key}}]}}'
kubectl run in-place --restart=Never --image="$(<"$DIST/cluster-bootstrap-image.txt")" --override-type=strategic --overrides='{"spec": {
  "containers": [{"name": "in-place", "volumeMounts": [{"name": "assets", "mountPath": "/assets"}]}],
  "volumes": [{"name": "assets", "secret": {"secretName": "in-place", "defaultMode": 256}}]}}' \
  -- bootstrap-in-place --asset-dir /assets --input /assets/master-update.fcc --output /master.ign
kubectl wait pod/in-place --for=jsonpath={.status.phase}=Succeeded --timeout=3m`, `Wrote /master\.ign.* only user 0 `)
}
