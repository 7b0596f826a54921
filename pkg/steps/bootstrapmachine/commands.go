package bootstrapmachine

import (
	_ "embed"
	"encoding/base64"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/internal/host/cloudconfig"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

const (
	// sentinel is how a bootstrap provider reports success, by Cluster API's contract.
	sentinel = "/run/cluster-api/bootstrap-success.complete"
	// applyDir exists once the cloud-config has started. It survives a reboot.
	applyDir       = sshhost.WorkDir + "/cloud-config"
	unit           = "cloud-config"
	exitNoSentinel = 80
)

var (
	//go:embed scripts/files.sh
	filesScript string
	//go:embed scripts/users.sh
	usersScript string
	//go:embed scripts/names.sh
	namesScript string
	//go:embed scripts/apply.sh
	applyScript string
)

// startedCommand prints nothing unless the cloud-config has started.
func startedCommand() sshconn.Command {
	return sshconn.Command{Name: "find an earlier attempt", Script: `[[ ! -d $1 ]] || echo started`, Args: []string{applyDir}}
}

// virtualIP returns the endpoint if the cloud-config may add it to an interface, as kube-vip does.
// An address that only kubeadm's configuration names belongs to the host's owner.
func virtualIP(config *cloudconfig.Config, endpoint string) string {
	if _, err := netip.ParseAddr(endpoint); err != nil {
		return ""
	}
	named := regexp.MustCompile(`\b` + regexp.QuoteMeta(endpoint) + `\b`).MatchString
	inFile := func(f cloudconfig.File) bool { return !strings.HasPrefix(f.Path, "/run/kubeadm/") && named(f.Content) }
	if named(config.BootScript+config.RunScript) || slices.ContainsFunc(config.Files, inFile) {
		return endpoint
	}
	return ""
}

// namesDropIns reports whether a file or a command of the cloud-config names containerd's directory for drop-ins.
func namesDropIns(config *cloudconfig.Config) bool {
	const directory = "/etc/containerd/conf.d"
	inFile := func(f cloudconfig.File) bool { return strings.Contains(f.Path+" "+f.Content, directory) }
	return strings.Contains(config.BootScript+config.RunScript, directory) || slices.ContainsFunc(config.Files, inFile)
}

func applyCommand(config *cloudconfig.Config, instanceID, vip string) sshconn.Command {
	vars := map[string]string{
		"apply_dir": applyDir, "sentinel": sentinel, "exit_no_sentinel": strconv.Itoa(exitNoSentinel), "instance_id": instanceID,
		"bootcmd": config.BootScript, "runcmd": config.RunScript, "virtual_ip": vip,
		"containerd_drop_ins": strconv.FormatBool(namesDropIns(config)),
		"file_count":          strconv.Itoa(len(config.Files)), "user_count": strconv.Itoa(len(config.Users)),
	}
	// The function each of scripts/apply.sh reads these.
	addItem := func(kind string, index int, fields map[string]string) {
		for name, value := range fields {
			vars[fmt.Sprintf("%s_%d_%s", kind, index, name)] = value
			if index == 0 {
				vars[kind+"_fields"] += " " + name
			}
		}
	}
	for i, f := range config.Files {
		addItem("file", i, map[string]string{
			"path": f.Path, "content": base64.StdEncoding.EncodeToString([]byte(f.Content)), "owner": f.Owner,
			"mode": strconv.FormatUint(f.Mode, 8), "append": strconv.FormatBool(f.Append), "defer": strconv.FormatBool(f.Defer),
		})
	}
	for i, u := range config.Users {
		addItem("user", i, map[string]string{
			"name": u.Name, "gecos": u.Gecos, "home": u.Home, "shell": u.Shell, "primary_group": u.PrimaryGroup, "groups": strings.Join(u.Groups, ","),
			"hash": u.PasswordHash, "locked": strconv.FormatBool(u.LockPassword), "inactive": strconv.FormatBool(u.Inactive),
			"sudo": strings.Join(u.Sudo, "\n"), "keys": strings.Join(u.AuthorizedKeys, "\n"),
		})
	}
	return sshconn.Command{Name: "apply the cloud-config", Script: filesScript + usersScript + namesScript + applyScript, Vars: vars}
}
