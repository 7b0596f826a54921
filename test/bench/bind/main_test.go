//go:build integration && linux

package bind

import (
	"testing"

	"opdev.io/guestcluster/test/internal/process"
)

func TestMain(m *testing.M) {
	process.BecomeRoot()
	m.Run()
}
