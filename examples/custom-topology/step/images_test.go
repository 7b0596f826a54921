package main

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/pkg/steps/step"
)

func TestSeparateImagesRunAsTheStepsUser(t *testing.T) {
	b, _, _ := newBooter(t)
	b.user, b.apiServerImage, b.controllerManagerImage = 1000680000, "example.com/api", "example.com/manager"
	want := map[string]struct {
		image string
		user  *int64
		added []corev1.Capability
	}{
		"etcd":                    {b.image, &b.user, nil},
		"kube-apiserver":          {b.apiServerImage, &b.user, []corev1.Capability{"NET_BIND_SERVICE"}},
		"kube-controller-manager": {b.controllerManagerImage, &b.user, nil},
	}
	spec := newPod(&b.options).Spec
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		w, s := want[c.Name], c.SecurityContext
		if c.Image != w.image || !ptr.Equal(s.RunAsUser, w.user) || !slices.Equal(s.Capabilities.Add, w.added) {
			t.Errorf("%s has image %s and %v, want %+v", c.Name, c.Image, s, w)
		}
	}
}

func TestEveryProgramNeedsAnImage(t *testing.T) {
	b, _, _ := newBooter(t)
	b.image, b.etcdImage, b.apiServerImage = "", "etcd", "api"
	if err := b.validate(); step.ExitCode(err) != step.ExitUser || !strings.Contains(err.Error(), "controller-manager-image") {
		t.Errorf("with two images: %v", err)
	}
	b.controllerManagerImage = "manager"
	if err := b.validate(); err != nil {
		t.Errorf("with three images: %v", err)
	}
}

func TestDefaultClusterRolesAreAggregated(t *testing.T) {
	b, _, _ := newBooter(t)
	if args := strings.Join(controllerManager(&b.options).Args, " "); !strings.Contains(args, "clusterrole-aggregation-controller") {
		t.Errorf("admin, edit and view have no rules with %s", args)
	}
}
