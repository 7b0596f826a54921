package main

import (
	"slices"
	"strings"
	"testing"
)

// Without these flags, etcd listens on the loopback ports 2379 and 2380.
func TestEtcdListensOnNoPort(t *testing.T) {
	b, _, _ := newBooter(t)
	args := etcd(&b.options).Args
	for _, flag := range []string{"--listen-client-urls=unix://", "--listen-peer-urls=unix://"} {
		if !slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, flag) }) {
			t.Errorf("%s is missing in %q", flag, args)
		}
	}
}
