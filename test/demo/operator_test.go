//go:build e2e

package main

import (
	"context"
	"testing"
	"time"

	"opdev.io/guestcluster/test/rigtest"
)

func TestOperatorDemo(t *testing.T) {
	rig, err := rigtest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, err := rig.Exec(context.Background(), "", "kubectl", "delete", "--ignore-not-found", "-f", operatorPool)
		if err != nil {
			t.Error(err)
		}
	})
	err = run(t.Context(), time.Now(), "operator", "")
	if err != nil {
		t.Fatal(err)
	}
}
