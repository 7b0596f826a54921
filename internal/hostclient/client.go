// Package hostclient reads and writes Hosts, HostInventories and the Cluster API kinds. Only the controller needs
// a typed client for them, so they are not in pkg/client, which has to stay compatible for other programs.
package hostclient

import (
	"context"
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/gentype"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/client/clientset/versioned/scheme"
)

// API is the uncached client.
type API struct{ rest rest.Interface }

// NewAPI shares the connection of a clientset.
func NewAPI(client versioned.Interface) API {
	return API{client.GuestclusterV1alpha1().RESTClient()}
}

// Hosts is the typed client of a namespace's Hosts.
func (a API) Hosts(namespace string) *gentype.ClientWithList[*v1alpha1.Host, *v1alpha1.HostList] {
	return gentype.NewClientWithList("hosts", a.rest, scheme.ParameterCodec, namespace,
		func() *v1alpha1.Host { return &v1alpha1.Host{} }, func() *v1alpha1.HostList { return &v1alpha1.HostList{} })
}

// Inventories is the typed client of a namespace's HostInventories.
func (a API) Inventories(namespace string) *gentype.ClientWithList[*v1alpha1.HostInventory, *v1alpha1.HostInventoryList] {
	return gentype.NewClientWithList("hostinventories", a.rest, scheme.ParameterCodec, namespace,
		func() *v1alpha1.HostInventory { return &v1alpha1.HostInventory{} }, func() *v1alpha1.HostInventoryList { return &v1alpha1.HostInventoryList{} })
}

// Save writes what differs between a Host as it was read and a changed copy:
// metadata and spec, then status. The resourceVersion guards each write.
func (a API) Save(ctx context.Context, read, changed *v1alpha1.Host) error {
	delete(changed.Labels, guestcluster.ConsumerUIDLabel)
	if ref := changed.Spec.ConsumerRef; ref != nil {
		metav1.SetMetaDataLabel(&changed.ObjectMeta, guestcluster.ConsumerUIDLabel, string(ref.UID))
	}
	base := *read
	base.Status = changed.Status
	return save(ctx, a.Hosts(read.Namespace).Client, read, &base, changed)
}

// SetInventoryFinalizers replaces an inventory's finalizers, if it is as it was read.
func (a API) SetInventoryFinalizers(ctx context.Context, read *v1alpha1.HostInventory, finalizers []string) error {
	base, changed := *read, *read
	changed.Finalizers = finalizers
	return patch(ctx, a.Inventories(read.Namespace).Client, &base, &changed)
}

// Release detaches all hosts from a consumer that is failed or being deleted,
// and requests the reset of those that it may have changed.
func (a API) Release(ctx context.Context, namespace string, consumer types.UID) error {
	list, err := a.Hosts(namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.ConsumerUIDLabel + "=" + string(consumer)})
	if err != nil {
		return fmt.Errorf("list Hosts: %w", err)
	}
	var errs []error
	for _, h := range list.Items {
		errs = append(errs, a.ReleaseHost(ctx, &h, consumer))
	}
	return errors.Join(errs...)
}

// ReleaseHost releases one host, if the consumer still holds it.
func (a API) ReleaseHost(ctx context.Context, h *v1alpha1.Host, consumer types.UID) error {
	if h.Spec.ConsumerRef == nil || h.Spec.ConsumerRef.UID != consumer {
		return nil
	}
	released := h.DeepCopy()
	released.Spec.ConsumerRef = nil
	if h.Spec.Claim != nil {
		released.RequestReset(v1alpha1.HostResetNormal)
	}
	err := a.Save(ctx, h, released)
	if err == nil {
		decision.Log(ctx, h, "HostReleased", "released by "+h.Spec.ConsumerRef.Kind+" "+h.Spec.ConsumerRef.Name)
	}
	return err
}
