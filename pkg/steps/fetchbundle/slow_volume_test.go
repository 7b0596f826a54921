//go:build integration && linux

package fetchbundle

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	slowDiskSize = 8 << 30
	// slowRate is well below what the step can unpack in a second.
	slowRate = 80 << 20
	// maxDirty leaves room above two flushes for the file system's own pages.
	maxDirty = 48 << 20
)

// BenchmarkSlowVolume converts a large disk onto a throttled loop device: within the Task's memory limit, and
// then without limit and flushes to compare the CPU time. It needs root, zstd, qemu-img and 25 GiB.
func BenchmarkSlowVolume(b *testing.B) {
	task, err := os.ReadFile("../../../tasks/fetch-bundle.yaml")
	found := regexp.MustCompile(`(?s)GOMEMLIMIT\s+value: (\w+).*limits: .*memory: (\d+)Mi`).FindStringSubmatch(string(task))
	if found == nil {
		b.Fatalf("the Task has no GOMEMLIMIT or memory limit: %v", err)
	}
	dir := b.TempDir()
	file, sum := synthetic(b, dir, slowDiskSize)
	url, ca := serve(b, file)
	env := []string{"GOMEMLIMIT=" + found[1], "ALONE_MIRROR=" + url, "ALONE_SHA256=" + sum, "ALONE_CA=" + ca}

	flushed, dirty := convertSlowly(b, dir, found[2]+"M", env...)
	fmt.Printf("\nflushed, in %s MiB: %s, dirty %d MiB\n", found[2], flushed, dirty>>20)
	unflushed, unbounded := convertSlowly(b, dir, "16G", append(env, "ALONE_UNFLUSHED=1")...)
	fmt.Printf("unflushed:           %s, dirty %d MiB\n", unflushed, unbounded>>20)
	if flushed.written < slowDiskSize>>20/2 || flushed.wall.Seconds() < 0.9*flushed.written/(slowRate>>20) || unbounded <= maxDirty {
		b.Error("the test shows nothing: the disk has too little data, the device is not throttled, or dirty pages are not counted")
	}
	if dirty > maxDirty {
		b.Errorf("%d MiB were dirty or in writeback, want at most %d", dirty>>20, maxDirty>>20)
	}
	if ratio := flushed.cpu.Seconds() / unflushed.cpu.Seconds(); ratio > 1.1 {
		b.Errorf("flushing takes %.2f times the CPU, want at most 1.1", ratio)
	}
}

// convertSlowly runs the step on a new file system, and returns its cost and the peak of its dirty pages in bytes.
func convertSlowly(b *testing.B, dir, memory string, env ...string) (cost, int64) {
	b.Helper()
	device := strings.TrimSpace(shellOutput(b, dir, fmt.Sprintf(
		"truncate -s %d volume; mkfs.ext4 -qF -E lazy_itable_init=0 volume; losetup --find --show --direct-io=on volume; rm volume", slowDiskSize+2<<30)))
	defer shellOutput(b, dir, "losetup --detach "+device)
	number := strings.TrimSpace(shellOutput(b, dir, "cat /sys/block/"+filepath.Base(device)+"/dev"))
	memoryGroup, ioGroup := newCgroup(b, "memory"), newCgroup(b, "blkio")
	limits := fmt.Sprintf("echo %s > %s/memory.limit_in_bytes; echo %s %d > %s/blkio.throttle.write_bps_device", memory, memoryGroup, number, slowRate, ioGroup)
	if memoryGroup == ioGroup {
		limits = fmt.Sprintf("cd %s; echo %s > memory.max; echo %s wbps=%d > io.max", memoryGroup, memory, number, slowRate)
	}
	defer shellOutput(b, dir, fmt.Sprintf("rmdir %[1]s; [ ! -d %[2]s ] || rmdir %[2]s", memoryGroup, ioGroup))
	shellOutput(b, dir, limits)

	volume := filepath.Join(dir, "one")
	command := exec.Command("bash", "-ec", `mount "$1" "$2"; echo $$ > "$3/cgroup.procs"; echo $$ > "$4/cgroup.procs"; exec "$0" -test.run=^TestAlone$`,
		os.Args[0], device, volume, memoryGroup, ioGroup)
	command.Env = append(append(os.Environ(), "ALONE_DIR="+volume), env...)
	command.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	stop := watchDirty(memoryGroup)
	return measure(b, command, volume), stop()
}

// newCgroup creates a cgroup for a controller of cgroup v1, below the test's own. With v2, all controllers share one.
func newCgroup(b *testing.B, controller string) string {
	b.Helper()
	const root = "/sys/fs/cgroup"
	var mounted unix.Statfs_t
	own, err := os.ReadFile("/proc/self/cgroup")
	parent := root
	if err == nil {
		err = unix.Statfs(root, &mounted)
	}
	if mounted.Type != unix.CGROUP2_SUPER_MAGIC {
		_, path, _ := strings.Cut(string(own), ":"+controller+":")
		path, _, _ = strings.Cut(path, "\n")
		parent = filepath.Join(root, controller, path)
	}
	group := filepath.Join(parent, fmt.Sprint("fetch-bundle-", os.Getpid()))
	if err == nil {
		err = os.MkdirAll(group, 0o755)
	}
	if err != nil {
		b.Fatal(err)
	}
	return group
}

var dirtyCounter = regexp.MustCompile(`(?m)^(?:file_)?(?:dirty|writeback) (\d+)$`)

// watchDirty samples a cgroup until the returned function is called, which returns the peak.
func watchDirty(group string) func() int64 {
	result := make(chan int64)
	go func() {
		for peak := int64(0); ; {
			stat, _ := os.ReadFile(filepath.Join(group, "memory.stat"))
			sum := int64(0)
			for _, counter := range dirtyCounter.FindAllStringSubmatch(string(stat), -1) {
				n, _ := strconv.ParseInt(counter[1], 10, 64)
				sum += n
			}
			peak = max(peak, sum)
			select {
			case result <- peak:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	}()
	return func() int64 { return <-result }
}
