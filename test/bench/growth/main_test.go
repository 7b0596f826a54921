//go:build integration && linux

package growth

import (
	"testing"

	"opdev.io/guestcluster/test/internal/process"
)

func TestMain(m *testing.M) {
	process.BecomeRoot()
	m.Run()
}
