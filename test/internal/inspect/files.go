package inspect

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// unwatched matches the paths that are not compared, with all below them.
var unwatched = regexp.MustCompile(`^(` + strings.Join([]string{
	// The reset keeps its downloads, as documented.
	`/var/cache/guestcluster`,
	// The kernel's own files. Cgroups and pinned eBPF objects are compared.
	`/proc|/dev/pts|/sys/(block|bus|class|dev|devices|firmware|hypervisor|kernel|module|power)`,
	`/sys/fs/cgroup/([^/]+/)?(system\.slice|user\.slice|init\.scope|[^/]+\.mount)`,
	// Any login, boot or package update changes these.
	`/var/log/(journal|wtmp|btmp|lastlog|dpkg\.log|firewalld)|/var/lib/systemd`,
	`/run/(rig|systemd|log|user|sudo|utmp|motd\.dynamic|mount|credentials|firewalld|polkit-1|[^/]+\.pid|xtables\.lock)`,
	`/(var/)?tmp/systemd-private-[^/]+`,
	// firewalld's backup of a file that it writes.
	`/etc/firewalld/.*\.old`,
}, "|") + `)$`)

// releaseRecord matches the name of the last claim, which the reset keeps, and its directory. All else in there is compared.
var releaseRecord = regexp.MustCompile(`^/var/lib/guestcluster(/released)?$`)

// fileVersion changes whenever the content of a file does.
type fileVersion struct {
	path    string
	changed unix.Timespec
}

// addFiles adds the files below root whose paths have a prefix.
func (in *Inspector) addFiles(s state, root, prefix string) error {
	return filepath.WalkDir(root+"/", func(outside string, entry fs.DirEntry, err error) error {
		if err != nil {
			return ignoreVanished(err)
		}
		path := strings.TrimPrefix(outside, root)
		wanted := strings.HasPrefix(path, prefix)
		if unwatched.MatchString(path) || isOtherKernelFS(path) || !wanted && !strings.HasPrefix(prefix, path) {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if !wanted || releaseRecord.MatchString(path) || strings.HasPrefix(path, "/sys/fs/cgroup/") && !entry.IsDir() {
			return nil
		}
		description, err := in.describe(outside, path)
		if err == nil {
			s["file "+path] = description
		}
		return ignoreVanished(err)
	})
}

func isOtherKernelFS(path string) bool {
	return filepath.Dir(path) == "/sys/fs" && path != "/sys/fs/cgroup" && path != "/sys/fs/bpf"
}

func (in *Inspector) describe(outside, path string) (string, error) {
	info, err := os.Lstat(outside)
	if err != nil {
		return "", err
	}
	var stat unix.Stat_t
	if err := unix.Lstat(outside, &stat); err != nil {
		return "", &fs.PathError{Op: "lstat", Path: outside, Err: err}
	}
	content := ""
	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		content, err = os.Readlink(outside)
	case info.Mode().IsRegular() && info.Size() > 0:
		content, err = in.sum(outside, fileVersion{path, stat.Ctim})
	}
	return fmt.Sprintf("%s %d:%d %s", info.Mode(), stat.Uid, stat.Gid, content), err
}

func (in *Inspector) sum(outside string, version fileVersion) (string, error) {
	if sum, ok := in.sums[version]; ok {
		return sum, nil
	}
	file, err := os.Open(outside)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}
	in.sums[version] = fmt.Sprintf("%.8x", hash.Sum(nil))
	return in.sums[version], nil
}

func ignoreVanished(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}
