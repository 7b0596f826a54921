// Command resolvetask prints a Task of a Tekton bundle, as Tekton's bundles resolver reads it.
//
// It is a separate program because importing the resolver registers an informer for the whole process.
// The controllers that a test starts would wait for that informer, whose objects they may not list.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/tektoncd/pipeline/pkg/resolution/resolver/bundle"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: resolvetask BUNDLE TASK")
	}
	request := bundle.RequestOptions{Bundle: os.Args[1], EntryName: os.Args[2], Kind: "task"}
	entry, err := bundle.GetEntry(context.Background(), authn.NewMultiKeychain(), request)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", entry.Data())
}
