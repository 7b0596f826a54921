package deps

import (
	"regexp"
	"testing"
)

// controllerOrStep matches the constructor of a controller, and the declaration of a step.
var controllerOrStep = regexp.MustCompile(`func New\w*Controller\(|step\.Command\{`)

// A newcomer finds every controller and every step by listing pkg/reconciler and pkg/steps.
func TestNoControllerOrStepIsInternal(t *testing.T) {
	for _, folder := range []string{"pkg/reconciler", "pkg/steps"} {
		for path, text := range sources(t, folder+"/internal") {
			if found := controllerOrStep.FindString(text); found != "" {
				t.Errorf("%s has %q: give it a folder of its own in %s", path, found, folder)
			}
		}
	}
}
