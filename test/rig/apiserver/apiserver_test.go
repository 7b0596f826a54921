//go:build integration

package apiserver_test

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"opdev.io/guestcluster/test/rig/apiserver"
)

func TestStart(t *testing.T) {
	ctx := context.Background()
	server, err := apiserver.Start(ctx, apiserver.Options{Log: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
	})
	admin := kubernetes.NewForConfigOrDie(server.Config)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "hello"}}
	if _, err := admin.CoreV1().Namespaces().Create(ctx, namespace, metav1.CreateOptions{}); err != nil {
		t.Fatalf("create namespace as administrator: %v", err)
	}
	config, err := server.ConfigFor("alice", "developers")
	if err != nil {
		t.Fatal(err)
	}
	_, err = kubernetes.NewForConfigOrDie(config).CoreV1().Namespaces().List(ctx, metav1.ListOptions{})
	if !apierrors.IsForbidden(err) {
		t.Errorf("list namespaces as alice: got %v, want Forbidden", err)
	}
}

func TestRestart(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	server, err := apiserver.Start(ctx, apiserver.Options{Watcher: true, Log: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
	})
	admin, watcher := kubernetes.NewForConfigOrDie(server.Config), kubernetes.NewForConfigOrDie(server.Watcher)
	list, err := watcher.CoreV1().ConfigMaps("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{apiserver.APIServer, apiserver.Etcd} {
		if err := server.Restart(ctx, name, 0); err != nil {
			t.Fatal(err)
		}
		cm := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "after-" + name}}
		if _, err := admin.CoreV1().ConfigMaps("default").Create(ctx, cm, metav1.CreateOptions{}); err != nil {
			t.Fatalf("create after the restart of %s: %v", name, err)
		}
	}
	events, err := watcher.CoreV1().ConfigMaps("default").Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		t.Fatalf("watch from before both restarts: %v", err)
	}
	defer events.Stop()
	for _, name := range []string{apiserver.APIServer, apiserver.Etcd} {
		event, ok := <-events.ResultChan()
		if cm, is := event.Object.(*corev1.ConfigMap); !ok || !is || cm.Name != "after-"+name {
			t.Errorf("saw %v, want ConfigMap after-%s", event, name)
		}
	}
}
