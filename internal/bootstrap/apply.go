package bootstrap

import (
	"context"
	"path"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/rest"
	"k8s.io/kube-openapi/pkg/validation/spec"

	"opdev.io/guestcluster/internal/base/manifest"
)

const fieldManager = "guestcluster"

// definition is what was last applied to an object. It takes the place of kubectl's annotation.
type definition struct {
	json       []byte
	clientSide bool
}

// apply uses server-side apply, and kubectl's client-side apply for an object that the former refuses.
func (d *definition) apply(ctx context.Context, client rest.Interface, collection string, o manifest.Object) (err error) {
	o.JSON = withoutOrigin(o.JSON)
	clientSide := d.clientSide // server-side apply would not remove the fields that only the last definition has
	if !clientSide {
		_, err = send(ctx, client.Patch(types.ApplyPatchType).AbsPath(collection, o.Name).Param("fieldManager", fieldManager).Param("force", "true").Body(o.JSON))
		clientSide = refusesDefinition(err)
	}
	if clientSide {
		err = applyClientSide(ctx, client, collection, o, d.json)
	}
	if err == nil {
		*d = definition{o.JSON, clientSide}
	}
	return err
}

// withoutOrigin removes the metadata that ties an exported object to its cluster.
func withoutOrigin(object []byte) []byte {
	var u unstructured.Unstructured
	if u.UnmarshalJSON(object) != nil {
		return object
	}
	for field := range strings.FieldsSeq("uid resourceVersion generation selfLink managedFields creationTimestamp deletionTimestamp deletionGracePeriodSeconds") {
		unstructured.RemoveNestedField(u.Object, "metadata", field)
	}
	if changed, err := u.MarshalJSON(); err == nil {
		return changed
	}
	return object
}

// refusesDefinition also matches text, because server-side apply reports a misfit with its schema as an internal error.
func refusesDefinition(err error) bool {
	return apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsUnsupportedMediaType(err) || apierrors.IsMethodNotSupported(err) ||
		apierrors.IsInternalError(err) && strings.HasPrefix(err.Error(), "failed to ")
}

func applyClientSide(ctx context.Context, client rest.Interface, collection string, o manifest.Object, last []byte) error {
	strict := func(request *rest.Request) *rest.Request {
		return request.Param("fieldManager", fieldManager).Param("fieldValidation", "Strict")
	}
	self := path.Join(collection, o.Name)
	live, err := send(ctx, client.Get().AbsPath(self))
	if apierrors.IsNotFound(err) {
		withoutNulls, err := jsonpatch.MergePatch([]byte("{}"), o.JSON)
		if err == nil {
			_, err = sendJSON(ctx, strict(client.Post().AbsPath(collection)), withoutNulls)
		}
		return err
	} else if err != nil {
		return err
	}
	merging, err := mergeKeys(ctx, client, o)
	if err != nil {
		return err
	}
	// Custom resources take no strategic merge patch. If an object misfits its schema, the server says best how.
	if patch, err := strategicpatch.CreateThreeWayMergePatch(last, o.JSON, live, merging, true); err == nil && merging.Schema != nil {
		if _, err := send(ctx, strict(client.Patch(types.StrategicMergePatchType).AbsPath(self).Body(patch))); !apierrors.IsUnsupportedMediaType(err) {
			return err
		}
	}
	patch, err := jsonmergepatch.CreateThreeWayJSONMergePatch(last, o.JSON, live)
	if err == nil {
		_, err = send(ctx, strict(client.Patch(types.MergePatchType).AbsPath(self).Body(patch)))
	}
	return err
}

// mergeKeys reads how the lists of a kind are merged. The result has no Schema if the server publishes none.
func mergeKeys(ctx context.Context, client rest.Interface, o manifest.Object) (result strategicpatch.PatchMetaFromOpenAPIV3, err error) {
	type openAPI struct {
		Components struct{ Schemas map[string]*spec.Schema }
	}
	published, err := get[openAPI](ctx, client, "/openapi/v3", versionPath(o))
	if err != nil && !apierrors.IsNotFound(err) {
		return result, err
	}
	result.SchemaList = published.Components.Schemas
	for _, candidate := range result.SchemaList {
		var kinds []schema.GroupVersionKind
		if candidate.Extensions.GetObject("x-kubernetes-group-version-kind", &kinds) == nil && slices.Contains(kinds, o.GroupVersionKind()) {
			result.Schema = candidate
		}
	}
	return result, nil
}
