//go:build linux

package process

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
)

// clockTick is the kernel's unit of CPU time in /proc.
const clockTick = 10 * time.Millisecond

// CPU is the CPU time that processes have used.
func CPU(pids ...int) time.Duration {
	var sum time.Duration
	for _, pid := range pids {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			continue
		}
		_, rest, _ := strings.Cut(string(text), ") ")
		fields := strings.Fields(rest)
		for _, field := range fields[11:13] { // utime and stime
			ticks, _ := strconv.Atoi(field)
			sum += time.Duration(ticks) * clockTick
		}
	}
	return sum
}

// AllowProfiles makes the controllers that start on a server answer Profile.
func AllowProfiles(ctx context.Context, s *server.Server) error {
	_, err := s.Kube.CoreV1().ConfigMaps(guestcluster.SystemNamespace).Patch(ctx, "config-observability", types.MergePatchType,
		[]byte(`{"data":{"runtime-profiling":"enabled"}}`), metav1.PatchOptions{})
	return err
}

// Profile writes a profile of the controller's CPU time during a function to a file.
func (p *Process) Profile(ctx context.Context, file string, during func()) error {
	conn, err := p.dial(ctx, "tcp", "127.0.0.1:8008")
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "GET /debug/pprof/profile?seconds=86400 HTTP/1.0\r\n\r\n"); err != nil {
		return err
	}
	during()
	// net/http cancels the request, and its handler then sends what it has.
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	profile, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the controller sent no profile: %s: %s", response.Status, profile)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, profile, 0o644)
}
