package broker

import "testing"

// Releasing returns a test that drops each cleanup function when it has run. Package testing keeps
// them, and all that they refer to, until the process ends: megabytes for each of thousands of subtests.
func Releasing(t testing.TB) testing.TB { return releasing{t} }

type releasing struct{ testing.TB }

func (r releasing) Cleanup(f func()) {
	r.TB.Cleanup(func() {
		defer func() { f = nil }()
		f()
	})
}
