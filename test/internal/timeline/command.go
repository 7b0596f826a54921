package timeline

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// Run runs a command, and records each line of its output as an event.
func (t *Timeline) Run(cmd *exec.Cmd) (Span, error) {
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return Span{}, err
	}
	cmd.Stderr = cmd.Stdout
	start := time.Now()
	err = cmd.Start()
	if err != nil {
		return Span{}, err
	}
	var output strings.Builder
	lines := bufio.NewScanner(pipe)
	for lines.Scan() {
		t.add(time.Now(), lines.Text())
		fmt.Fprintln(&output, lines.Text())
	}
	err = cmd.Wait()
	if err != nil {
		return Span{}, fmt.Errorf("%s: %w\n%s", cmd, err, &output)
	}
	return Span{start, time.Now()}, lines.Err()
}
