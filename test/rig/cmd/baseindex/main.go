// Command baseindex pushes the rig's base image for amd64 and arm64 and prints its reference.
// The image holds no executable, so both share its layer.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func main() {
	source, err := name.NewTag(os.Getenv("RIG_BASE_IMAGE"), name.StrictValidation)
	if err != nil {
		log.Fatal("RIG_BASE_IMAGE names no image: run this command with rig exec")
	}
	target := source.Tag("multiarch")
	if err := push(source, target); err != nil {
		log.Fatalf("push %s: %v", target, err)
	}
	fmt.Println(target.Name())
}

func push(source, target name.Tag) error {
	base, err := remote.Image(source)
	if err != nil {
		return err
	}
	config, err := base.ConfigFile()
	if err != nil {
		return err
	}
	var variants []mutate.IndexAddendum
	for _, architecture := range []string{"amd64", "arm64"} {
		config := config.DeepCopy()
		config.Architecture = architecture
		image, err := mutate.ConfigFile(base, config)
		if err != nil {
			return err
		}
		variants = append(variants, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: config.Platform()}})
	}
	return remote.WriteIndex(target, mutate.AppendManifests(empty.Index, variants...))
}
