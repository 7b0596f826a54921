package virt

import (
	"fmt"
	"time"

	"opdev.io/guestcluster/pkg/steps/step"
)

// operatorGrace allows for an operator that restarts. One that runs writes a first status within seconds.
const operatorGrace = 2 * time.Minute

// NoStatus is the trouble of an object that its operator has not reconciled. The subject is its kind and name.
func NoStatus(subject, operator string) Trouble {
	return Trouble{Kind: "no status", Grace: operatorGrace, Code: step.ExitInfra,
		Text: fmt.Sprintf("%s has no status: check that %s is running, with kubectl guestcluster check", subject, operator)}
}
