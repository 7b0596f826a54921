package builds

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// RequireTag fails in a test that was built with none of the tags, so that go test ./... neither compiles
// Kubernetes nor installs packages. Call it before looking in the cache: a full one would hide the missing tag.
func RequireTag(action string, tags ...string) error {
	accepted := func(tag string) bool { return slices.Contains(tags, tag) }
	if !testing.Testing() || slices.ContainsFunc(buildTags(), accepted) {
		return nil
	}
	return fmt.Errorf("%[1]s: a test that does this needs //go:build %[2]s in its file, and go test -tags %[2]s", action, tags[0])
}

func buildTags() []string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			if setting.Key == "-tags" {
				return strings.Split(setting.Value, ",")
			}
		}
	}
	return nil
}
