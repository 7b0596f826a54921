package inspect

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

func addMounts(s state, proc string) error {
	text, err := os.ReadFile(proc + "/mounts")
	for line := range strings.Lines(string(text)) {
		// Logins and running units have these.
		if fields := strings.Fields(line); !strings.HasPrefix(fields[1], "/run/user/") && !strings.HasPrefix(fields[1], "/run/credentials/") {
			s.count("mount " + fields[1] + " " + fields[2])
		}
	}
	return err
}

// onDemand matches the cgroups of a user's manager, which outlasts a login, and of polkit, which D-Bus starts.
var onDemand = regexp.MustCompile(`/(user@\d+|polkit)\.service`)

func addProcesses(s state, proc string) error {
	all, err := filepath.Glob(proc + "/root/proc/[0-9]*")
	for _, process := range all {
		name, nameErr := os.ReadFile(process + "/comm")
		cgroups, cgroupErr := os.ReadFile(process + "/cgroup")
		if nameErr == nil && cgroupErr == nil && !onDemand.Match(cgroups) {
			s.count("process " + strings.TrimSpace(string(name)))
		}
		err = errors.Join(err, ignoreVanished(nameErr), ignoreVanished(cgroupErr))
	}
	return err
}

// listings are the commands that show a network namespace, with what varies in their lines without meaning anything.
var listings = []struct {
	kind, command string
	noise         *regexp.Regexp
}{
	{"link", "ip -oneline link", regexp.MustCompile(`^\d+:|@if\d+|link-netns\S* \S+`)},
	{"address", "ip -oneline address", regexp.MustCompile(`^\d+:|tentative|\\`)},
	{"route", "ip -4 route show table all", nil},
	{"route", "ip -6 route show table all", nil},
	{"IPv4 rule", "ip -4 -details rule", nil},
	{"IPv6 rule", "ip -6 -details rule", nil},
	{"neighbour", "ip neighbour show nud permanent", nil},
	{"qdisc", "tc qdisc", nil},
	{"listener", "ss --no-header --listening --numeric --tcp --udp", regexp.MustCompile(` \d+ +\d+ `)},
	{"ipset", "ipset list -name", nil},
	// These are a counter, and values that each boot draws.
	{"sysctl", `sysctl --all --pattern ^net\.`, regexp.MustCompile(`^\S+(_count|_key|_secret|\.nf_log\.\d+) = .*`)},
}

func addNetwork(ctx context.Context, s state, proc string) error {
	for _, l := range listings {
		text, err := inNetwork(ctx, proc, l.command)
		if err != nil {
			return err
		}
		for line := range strings.Lines(text) {
			if l.noise != nil {
				line = l.noise.ReplaceAllString(line, " ")
			}
			if fields := strings.Fields(line); len(fields) > 0 {
				s.count(l.kind + " " + strings.Join(fields, " "))
			}
		}
	}
	ruleset, err := inNetwork(ctx, proc, "nft --stateless list ruleset")
	addRuleset(s, ruleset)
	return err
}

// iptablesFrame matches what iptables creates on its first use and never deletes. It lets every packet pass.
var iptablesFrame = regexp.MustCompile(`^table ip6? (filter|nat|mangle|raw)` +
	`( / chain (INPUT|FORWARD|OUTPUT|PREROUTING|POSTROUTING)( / type .* policy accept;)?)?$`)

// trustedZone matches the chains that firewalld keeps when that zone loses its last source. Only a jump
// to them has an effect, and that is in another chain.
var trustedZone = regexp.MustCompile(`^table inet firewalld / chain [a-z]+_[A-Z]+_trusted(_[a-z]+)?( / |$)`)

// addRuleset adds each line of nft's listing, after the names of the blocks around it.
func addRuleset(s state, ruleset string) {
	var blocks []string
	for line := range strings.Lines(ruleset) {
		depth := len(line) - len(strings.TrimLeft(line, "\t"))
		if line = strings.TrimSpace(line); line == "" || line == "}" {
			continue
		}
		blocks = append(blocks[:min(depth, len(blocks))], strings.TrimSuffix(line, " {"))
		if path := strings.Join(blocks, " / "); !iptablesFrame.MatchString(path) && !trustedZone.MatchString(path) {
			s.count("firewall " + path)
		}
	}
}

// inNetwork runs one of the machine's programs in the host's network namespace.
func inNetwork(ctx context.Context, proc, command string) (string, error) {
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--net=" + proc + "/ns/net"}, strings.Fields(command)...)...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", command, err, &stderr)
	}
	return string(out), nil
}
