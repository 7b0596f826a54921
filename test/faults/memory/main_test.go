//go:build integration && linux

package memory

import (
	"testing"

	"opdev.io/guestcluster/test/internal/process"
)

func TestMain(m *testing.M) {
	process.BecomeRoot()
	m.Run()
}
