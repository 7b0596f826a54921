package instance

import (
	"context"
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

func (r *Reconciler) makeChildren(ctx context.Context, i *v1alpha1.ClusterInstance, stepRole string, setup provider.Setup) error {
	core, rbac := r.kube.CoreV1(), r.kube.RbacV1()
	if _, err := kit.EnsureOwned(ctx, core.ServiceAccounts(i.Namespace), kit.Owner{Object: i}, "ServiceAccount", resources.ServiceAccount(i)); err != nil {
		return err
	}
	if err := r.makeSecrets(ctx, i, setup); err != nil {
		return err
	}
	for _, want := range setup.ConfigMaps {
		if _, err := kit.EnsureOwned(ctx, core.ConfigMaps(i.Namespace), kit.Owner{Object: i}, "ConfigMap", want); err != nil {
			return err
		}
	}
	role := resources.Role(i)
	role.Rules = append(role.Rules, setup.Rules...)
	if specifiedDeprovision(i) != "" {
		rule, err := r.ensureState(ctx, i)
		if err != nil {
			return err
		}
		role.Rules = append(role.Rules, rule)
	}
	if _, err := kit.EnsureOwned(ctx, rbac.Roles(i.Namespace), kit.Owner{Object: i}, "Role", role); err != nil {
		return err
	}
	if _, err := kit.EnsureOwned(ctx, rbac.RoleBindings(i.Namespace), kit.Owner{Object: i}, "RoleBinding", resources.RoleBinding(i)); err != nil {
		return err
	}
	if err := r.bindStepRole(ctx, i, stepRole); err != nil {
		return err
	}
	for _, want := range setup.RoleBindings {
		if _, err := kit.EnsureOwned(ctx, rbac.RoleBindings(want.Namespace), kit.Owner{Object: i}, "RoleBinding", want); err != nil {
			return mayNotBind(err, want.RoleRef.Name, "in namespace "+want.Namespace)
		}
	}
	return r.provider(i).EnsureNetwork(ctx, i)
}

// bindStepRole gives the steps the ClusterRole that the Pipeline asks for.
func (r *Reconciler) bindStepRole(ctx context.Context, i *v1alpha1.ClusterInstance, role string) error {
	if role == "" {
		return nil
	}
	want := resources.StepsBinding(i, role)
	_, err := kit.EnsureOwned(ctx, r.kube.RbacV1().RoleBindings(i.Namespace), kit.Owner{Object: i}, "RoleBinding", want)
	return mayNotBind(err, role, "annotation "+guestcluster.StepRoleAnnotation)
}

// mayNotBind explains that the API server refuses a binding because of what it grants.
func mayNotBind(err error, role, why string) error {
	if err == nil || !strings.Contains(err.Error(), "attempting to grant RBAC permissions") {
		return err
	}
	return &kit.WaitError{Reason: v1alpha1.ReasonAccessMissing, Denied: true, After: kit.RetryInterval, Message: fmt.Sprintf(
		"the Pipeline's steps need ClusterRole %[1]s (%[2]s), which the controller may not bind; an admin must run: "+
			"kubectl create clusterrole guestcluster-bind-%[1]s --verb=bind --resource=clusterroles --resource-name=%[1]s && "+
			"kubectl create clusterrolebinding guestcluster-bind-%[1]s --clusterrole=guestcluster-bind-%[1]s --serviceaccount=%[3]s:guestcluster-controller",
		role, why, guestcluster.SystemNamespace)}
}

func (r *Reconciler) makeSecrets(ctx context.Context, i *v1alpha1.ClusterInstance, setup provider.Setup) error {
	secrets := r.kube.CoreV1().Secrets(i.Namespace)
	identity := func() (*corev1.Secret, error) {
		egress, err := provider.Egress(ctx, r.kube, i.Namespace, &i.Spec.Template)
		if err != nil {
			return nil, err
		}
		secret, err := resources.IdentitySecret(i, provider.EndpointHost(i), setup.Inputs, r.clock.Now())
		if err == nil {
			maps.Copy(secret.Data, egress.Data())
			maps.Copy(secret.Data, setup.IdentityData)
		}
		return secret, err
	}
	made, err := kit.Ensure(ctx, secrets, i, "Secret", i.IdentitySecretName(), identity)
	if err != nil {
		return err
	}
	if setup.DerivedConfigMap != nil {
		want := setup.DerivedConfigMap(i, made)
		if _, err := kit.EnsureOwned(ctx, r.kube.CoreV1().ConfigMaps(i.Namespace), kit.Owner{Object: i}, "ConfigMap", want); err != nil {
			return err
		}
	}
	if setup.DerivedSecret != nil {
		want := setup.DerivedSecret(i, made)
		if _, err := kit.EnsureOwned(ctx, secrets, kit.Owner{Object: i}, "Secret", want); err != nil {
			return err
		}
	}
	_, err = kit.EnsureOwned(ctx, secrets, kit.Owner{Object: i}, "Secret", resources.KubeconfigSecret(i))
	return err
}
