package cmdutil

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/metadata"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const completionTimeout = 5 * time.Second

func CompleteFlag(command *cobra.Command, flag string, complete cobra.CompletionFunc) {
	utilruntime.Must(command.RegisterFlagCompletionFunc(flag, complete))
}

// CompleteNames completes NAME and NAMESPACE/NAME for resources of our API group, such as clusterpools.
func (o *Options) CompleteNames(resources ...string) cobra.CompletionFunc {
	return func(command *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		c, err := o.Clients()
		if err != nil {
			return matching(nil, typed)
		}
		namespace, prefix := c.Namespace, ""
		if before, _, qualified := strings.Cut(typed, "/"); qualified {
			namespace, prefix = before, before+"/"
		}
		var names []string
		for _, resource := range resources {
			for _, name := range c.listNames(command.Context(), v1alpha1.SchemeGroupVersion.WithResource(resource), namespace) {
				names = append(names, prefix+name)
			}
		}
		return matching(names, typed)
	}
}

// FirstArgument limits a completion to a command's first argument.
func FirstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return matching(nil, typed)
		}
		return complete(command, args, typed)
	}
}

func (o *Options) CompleteNamespaces(command *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	c, err := o.Clients()
	if err != nil {
		return matching(nil, typed)
	}
	return matching(c.listNames(command.Context(), corev1.SchemeGroupVersion.WithResource("namespaces"), ""), typed)
}

func (o *Options) CompleteContexts(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	_ = o.Inherit()                                         // a shell has no place to show an error
	config, _ := o.Kube.ToRawKubeConfigLoader().RawConfig() // a broken kubeconfig has no contexts to offer
	return matching(slices.Sorted(maps.Keys(config.Contexts)), typed)
}

// listNames returns nothing on an error, because a shell has no place to show it.
func (c *Clients) listNames(ctx context.Context, resource schema.GroupVersionResource, namespace string) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	client, err := metadata.NewForConfigAndClient(c.Config, c.HTTP)
	if err != nil {
		return nil
	}
	list, err := client.Resource(resource).Namespace(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil
	}
	var names []string
	for _, item := range list.Items {
		names = append(names, item.Name)
	}
	return names
}

func matching(names []string, typed string) ([]string, cobra.ShellCompDirective) {
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, typed) }), cobra.ShellCompDirectiveNoFileComp
}
