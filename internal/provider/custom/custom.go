// Package custom provides clusters that a user's Pipeline creates.
package custom

import "opdev.io/guestcluster/internal/provider"

// Provider uses the defaults. Objects that the Pipeline creates are deleted
// by garbage collection, through their owner reference to the instance.
type Provider struct{ provider.Base }
