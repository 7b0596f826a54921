package step

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
)

func TestLogAndFailureStayText(t *testing.T) {
	const controls = "\x1b\u009b\u202e\r"
	command := Command{Name: "boot", New: func(flags *flag.FlagSet, progress io.Writer) Runner {
		BindFailure(flags)
		return runner(func(context.Context) error {
			fmt.Fprintln(progress, "\x1b[2Jprinted"+controls+".")
			return InfraError("failed%s.", controls)
		})
	}}
	var log strings.Builder
	result := filepath.Join(t.TempDir(), "failure")
	command.Main(t.Context(), []string{"--failure-path=" + result}, &log)
	failure, err := os.ReadFile(result)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{log.String(), string(failure)} {
		if strings.ContainsAny(text, controls) || !strings.Contains(text, "printed") || !strings.Contains(text, "failed") {
			t.Errorf("got %q", text)
		}
	}
}

func TestALongFailureKeepsTheSettingThatGivesMoreTime(t *testing.T) {
	err := limit.Reached(InfraError("%s", strings.Repeat("slow ", 200)), time.Minute, limit.TimeoutSetting)
	text := (&tail{}).failure(err)
	if len(text) > maxFailure || !strings.HasSuffix(text, "provisioning.timeout waits longer)") {
		t.Errorf("got %d bytes: %s", len(text), text)
	}
}
