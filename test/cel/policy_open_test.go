//go:build integration

package cel_test

import (
	"context"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/server"
)

func TestOpeningAPoolGetsAWarning(t *testing.T) {
	const (
		byLabel = `{"matchLabels": {"team": "a"}}`
		byName  = `{"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["ci"]}]}`
	)
	var warnings strings.Builder
	config := server.Fast(shared.Config)
	config.WarningHandler = rest.NewWarningWriter(&warnings, rest.WarningWriterOptions{})
	resource := v1alpha1.SchemeGroupVersion.WithResource("clusterpools")
	pools := dynamic.NewForConfigOrDie(config).Resource(resource).Namespace(shared.Namespace(t, nil))
	create(t, pools, "p", pool)
	// update merges a selector into the pool's, and returns the warnings.
	update := func(selector string) string {
		warnings.Reset()
		patch := []byte(`{"spec": {"allowedNamespaces": ` + selector + `}}`)
		updated, err := pools.Patch(t.Context(), "p", types.MergePatchType, patch, metav1.PatchOptions{})
		must(t, err)
		// The API server first tries a patch on its cached object, and keeps that try's warnings even if the object
		// was stale. A read of this resourceVersion succeeds only when the cache has it.
		eventually(t, "the update in the API server's cache", func(ctx context.Context) (bool, error) {
			_, err := pools.Get(ctx, "p", metav1.GetOptions{ResourceVersion: updated.GetResourceVersion()})
			return err == nil, nil
		})
		return warnings.String()
	}
	eventually(t, "the first warning", func(context.Context) (bool, error) {
		update("null")
		return strings.Contains(update("{}"), "remove the whole field"), nil
	})
	for name, tt := range map[string]struct {
		before, change string
		warns          bool
	}{
		"the last label is removed":      {byLabel, `{"matchLabels": {"team": null}}`, true},
		"matchLabels is removed":         {byLabel, `{"matchLabels": null}`, true},
		"the last expression is removed": {byName, `{"matchExpressions": []}`, true},
		"matchExpressions is removed":    {byName, `{"matchExpressions": null}`, true},
		"the field is removed":           {byName, "null", false},
		"a label is changed":             {byLabel, `{"matchLabels": {"team": "b"}}`, false},
		"a private pool gets a team":     {"null", byName, false},
		"an open pool stays open":        {"{}", `{"matchLabels": {}}`, false},
		"an open pool is closed":         {"{}", "null", false},
	} {
		update("null")
		update(tt.before)
		got := update(tt.change)
		if strings.Contains(got, "allows every namespace") != tt.warns {
			t.Errorf("%s: got the warnings %q", name, got)
		}
	}
}

// create takes the object in YAML's flow style, without its name and the outer braces.
func create(t *testing.T, client dynamic.ResourceInterface, name, fields string) {
	t.Helper()
	object, err := server.Parse("{" + fields + "}")
	must(t, err)
	object.SetName(name)
	_, err = client.Create(t.Context(), object, metav1.CreateOptions{})
	must(t, err)
}
