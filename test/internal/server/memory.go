package server

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/test/internal/memoryapi"
	"opdev.io/guestcluster/test/rig/apiserver"
)

// StartInMemory returns a server without processes, for one test in a synctest bubble.
func StartInMemory(t testing.TB, kinds memoryapi.Kinds) *Server {
	config := Fast(&rest.Config{Host: "http://memory.invalid", Transport: memoryapi.New(kinds)})
	own := rest.CopyConfig(config)
	own.ContentType = runtime.ContentTypeJSON
	s := newServer(&apiserver.Server{Config: config}, own, Root())
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	s.InMemory, s.Context = true, ctx
	return s
}
