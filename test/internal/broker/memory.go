package broker

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/test/internal/memoryapi"
	"opdev.io/guestcluster/test/internal/server"
)

// installation is what InstallAll gives a real server, and the namespaces that it has by itself.
type installation struct {
	kinds   memoryapi.Kinds
	objects []*unstructured.Unstructured
}

var readInstallation = sync.OnceValues(func() (installation, error) {
	own, err := server.CRDs(context.Background(), server.Root(), true)
	others, othersErr := objects(true)
	i := installation{kinds: memoryapi.Kinds{}}
	err = errors.Join(err, othersErr)
	for _, name := range []string{"default", "kube-system"} {
		namespace, parseErr := server.Parse("{apiVersion: v1, kind: Namespace, metadata: {name: " + name + "}}")
		own, err = append(own, namespace), errors.Join(err, parseErr)
	}
	for _, object := range append(own, others...) {
		if object.GetKind() == "CustomResourceDefinition" {
			err = errors.Join(err, i.kinds.Add(object))
		} else {
			i.objects = append(i.objects, object)
		}
	}
	return i, err
})

// today has no monotonic reading, which would be that of another clock.
var today = time.Now().Truncate(time.Second)

// longestSleep lets every goroutine that sleeps at the end of a test wake up and return. A bubble panics if one is left.
const longestSleep = 5 * time.Minute

// InMemory returns an API for one test, with everything but the controllers.
// Call it first in a synctest bubble: it also moves the bubble's clock from the year 2000 to today.
func InMemory(t testing.TB) *server.Server {
	t.Helper()
	installed, err := readInstallation()
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Until(today))
	t.Cleanup(func() { time.Sleep(longestSleep) })
	s := server.StartInMemory(t, installed.kinds)
	for _, object := range installed.objects {
		if err := s.Apply(s.Context, object); err != nil {
			t.Fatal(err)
		}
	}
	return s
}
