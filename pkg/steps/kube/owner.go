package kube

import (
	"flag"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Owner is the ClusterInstance that owns what a step makes.
type Owner struct {
	// Name, Namespace and UID of the ClusterInstance.
	Name, Namespace string
	UID             types.UID
	// Template holds its labels, annotations and vmTolerations. It may be nil.
	Template *v1alpha1.ClusterTemplate
}

// Bind declares the flags that name the ClusterInstance.
func (o *Owner) Bind(flags *flag.FlagSet) {
	step.Required(flags, &o.Name, "instance", "name of the ClusterInstance")
	step.Required(flags, &o.Namespace, "namespace", "namespace of the ClusterInstance")
	step.Required(flags, (*string)(&o.UID), "instance-uid", "UID of the ClusterInstance")
	BindTemplate(flags, &o.Template)
}

// Meta is the metadata of an object of the instance.
func (o Owner) Meta(name string) metav1.ObjectMeta {
	i := v1alpha1.ClusterInstance{Name: o.Name, Namespace: o.Namespace, UID: o.UID}
	return o.Template.Children().Meta(i.ChildMeta(name))
}

// Owns says whether an object that is there already is this instance's: by
// UID, for an instance of the same name may have gone before it.
func (o Owner) Owns(object metav1.Object) bool {
	for _, owner := range object.GetOwnerReferences() {
		if owner.UID == o.UID {
			return true
		}
	}
	return false
}

// Foreign is the error of an object of another owner that stands where the instance's should.
func (o Owner) Foreign(kind, name string) error {
	return step.UserError("%s %s/%s exists and is not owned by ClusterInstance %s: delete it, or move the pool to a namespace without it",
		kind, o.Namespace, name, o.Name)
}
