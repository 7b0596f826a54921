package virt

import (
	"fmt"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
	"opdev.io/guestcluster/pkg/steps/step"
)

// operatorGrace allows for an operator that waits for a new node, or reads a release over a slow link.
const operatorGrace = limit.Upstream

// NoStatus is the trouble of an object that its operator has not reconciled. The subject is its kind and name.
func NoStatus(subject, operator string) Trouble {
	return Trouble{Kind: "no status", Grace: operatorGrace, Code: step.ExitInfra,
		Text: fmt.Sprintf("%s has no status: %s is slow or is not running; see kubectl guestcluster check", subject, operator)}
}
