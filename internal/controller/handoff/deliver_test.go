package handoff

import (
	"bytes"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const published = `
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://api.example.com"}}]
users: [{name: u, user: {token: first}}]`

func TestSecondReadChecksWhatHasChanged(t *testing.T) {
	for name, change := range map[string]func(*v1alpha1.ClusterInstance) string{
		"nothing": func(*v1alpha1.ClusterInstance) string { return published },
		"token":   func(*v1alpha1.ClusterInstance) string { return strings.Replace(published, "first", "second", 1) },
		"command": func(*v1alpha1.ClusterInstance) string {
			return strings.Replace(published, "token: first", "exec: {command: sh}", 1)
		},
		"endpoint": func(i *v1alpha1.ClusterInstance) string {
			i.Status.APIEndpoint = "https://other.example.com"
			return published
		},
		"instance": func(i *v1alpha1.ClusterInstance) string { i.Name = "pool-1"; return published },
	} {
		i := &v1alpha1.ClusterInstance{}
		i.Namespace, i.Name, i.Status.APIEndpoint = name, "pool-0", "https://api.example.com"
		if _, err := deliver(i, []byte(published)); err != nil {
			t.Fatal(err)
		}
		text := []byte(change(i))
		want, wantErr := kubeconfig.Deliver(i, text)
		if got, err := deliver(i, text); !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, got, err, want, wantErr)
		}
	}
}
