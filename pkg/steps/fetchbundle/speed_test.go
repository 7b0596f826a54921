//go:build integration && linux

package fetchbundle

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
)

// cost is what one way of preparing a bundle takes.
type cost struct {
	cpu, wall time.Duration
	// memory is the peak of one process, disk that of all files, written what went
	// to the disk; all in MiB.
	memory, disk, written float64
}

func (c cost) String() string {
	return fmt.Sprintf("%5.1f CPU s, %5.1f s, memory %4.0f MiB, disk %5.0f MiB, written %5.0f MiB", c.cpu.Seconds(), c.wall.Seconds(), c.memory, c.disk, c.written)
}

// BenchmarkBundle prepares synthetic bundles by the step and as a shell script
// would. It needs curl, zstd and qemu-img; SIZES are GiB of the disk.
func BenchmarkBundle(b *testing.B) {
	fmt.Println()
	sizes := strings.Fields(os.Getenv("SIZES"))
	if len(sizes) == 0 {
		sizes = []string{"1", "4"}
	}
	var ours, shell cost
	for _, text := range sizes {
		gigabytes, err := strconv.Atoi(text)
		if err != nil {
			b.Fatal(err)
		}
		dir := b.TempDir()
		file, sum := synthetic(b, dir, int64(gigabytes)<<30)
		url, ca := serve(b, file)
		one, other := filepath.Join(dir, "one"), filepath.Join(dir, "other")
		command := exec.Command(os.Args[0], "-test.run=^TestAlone$")
		command.Env = append(os.Environ(), "GOMEMLIMIT=220MiB", "ALONE_MIRROR="+url, "ALONE_SHA256="+sum, "ALONE_CA="+ca, "ALONE_DIR="+one)
		ours = measure(b, command, one)
		shell = measure(b, exec.Command("bash", "-ec", fmt.Sprintf(`cd %q
curl -sSf --cacert %q -o bundle %q
echo "%s  bundle" | sha256sum -c --quiet
tar --use-compress-program="zstd -d --long=31" -xf bundle
qemu-img convert -O raw */crc.qcow2 disk.img`, other, ca, url, sum)), other)
		if out, err := exec.Command("cmp", filepath.Join(one, "disk.img"), filepath.Join(other, "disk.img")).CombinedOutput(); err != nil {
			b.Fatalf("the disks differ: %s", out)
		}
		fmt.Printf("%s GiB\n  ours  %s\n  shell %s\n", text, ours, shell)
		if err := os.RemoveAll(dir); err != nil {
			b.Fatal(err)
		}
	}
	fmt.Printf("bundle: cpu %.2f, disk %.2f, wall %.2f of the shell way, memory %.0f MiB\n",
		ours.cpu.Seconds()/shell.cpu.Seconds(), ours.disk/shell.disk, ours.wall.Seconds()/shell.wall.Seconds(), ours.memory)
}

// synthetic packs a bundle as snc does. Four fifths of its disk are files of
// this machine, the rest is zero.
func synthetic(b *testing.B, dir string, size int64) (file, sum string) {
	b.Helper()
	info := bundletest.Info()
	top := filepath.Join(dir, bundletest.Top)
	script := fmt.Sprintf(`set -o pipefail; mkdir -p %[1]q one other; cd %[1]q
(find /usr "$(go env GOMODCACHE)" -type f -size +1k 2>/dev/null | sort | head -400000 | tr '\n' '\0' | xargs -0 cat 2>/dev/null || true) | head -c %[2]d > ../raw || true
truncate -s %[3]d ../raw
qemu-img convert -f raw -O qcow2 ../raw crc.qcow2; rm ../raw; stat -c %%s crc.qcow2`, top, size*4/5, size)
	disk := strings.TrimSpace(shellOutput(b, dir, script))
	info["storage"].(bundletest.Object)["diskImages"].([]any)[0].(bundletest.Object)["size"] = disk
	raw, err := json.Marshal(info)
	if err != nil {
		b.Fatal(err)
	}
	for name, content := range map[string][]byte{"crc-bundle-info.json": raw, "id_ecdsa_crc": bundletest.Key(), "kubeconfig": []byte("apiVersion: v1\nkind: Config\n")} {
		if err := os.WriteFile(filepath.Join(top, name), content, 0o600); err != nil {
			b.Fatal(err)
		}
	}
	file = filepath.Join(dir, bundletest.FileName)
	sum = shellOutput(b, dir, fmt.Sprintf("set -o pipefail; tar -S --sort=name -cf - %s | zstd -q -3 --long=27 -T0 > %q; rm -r %s; sha256sum < %q", bundletest.Top, file, bundletest.Top, file))
	return file, strings.Fields(sum)[0]
}

func shellOutput(b *testing.B, dir, script string) string {
	b.Helper()
	command := exec.Command("bash", "-ec", script)
	var problems bytes.Buffer
	command.Dir, command.Stderr = dir, &problems
	out, err := command.Output()
	if err != nil {
		b.Fatalf("%v: %s", err, problems.Bytes())
	}
	return string(out)
}

func serve(b *testing.B, file string) (url, ca string) {
	b.Helper()
	mirror := bundletest.Start(b)
	mirror.Before(func(w http.ResponseWriter, r *http.Request) bool { http.ServeFile(w, r, file); return true })
	return "https://" + mirror.Address() + "/" + bundletest.FileName, mirror.CABundle
}

// measure runs a command and looks from time to time how much room its files take.
func measure(b *testing.B, command *exec.Cmd, dir string) cost {
	b.Helper()
	var out bytes.Buffer
	command.Stdout, command.Stderr = &out, &out
	syscall.Sync()
	most, began := 0.0, time.Now()
	if err := command.Start(); err != nil {
		b.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- command.Wait() }()
	for {
		select {
		case err := <-done:
			if err != nil {
				b.Fatalf("%v: %s", err, out.Bytes())
			}
			usage := command.ProcessState.SysUsage().(*syscall.Rusage)
			return cost{
				cpu:  command.ProcessState.UserTime() + command.ProcessState.SystemTime(),
				wall: time.Since(began), memory: float64(usage.Maxrss) / 1024, disk: max(most, room(dir, command.Process.Pid)), written: float64(usage.Oublock) / 2048,
			}
		case <-time.After(50 * time.Millisecond):
			most = max(most, room(dir, command.Process.Pid))
		}
	}
}

// room is what the files in dir take, also those that a process has open but
// that have no name any more.
func room(dir string, pid int) float64 {
	blocks := int64(0)
	add := func(path string) {
		var file syscall.Stat_t
		if err := syscall.Stat(path, &file); err == nil {
			blocks += file.Blocks
		}
	}
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { add(path); return nil })
	open, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, path := range open {
		if file, err := os.Readlink(path); err == nil && strings.HasPrefix(file, dir) && strings.HasSuffix(file, " (deleted)") {
			add(path)
		}
	}
	return float64(blocks) / 2048
}
