package provisionhost

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/pkg/steps/step"
)

// refusedPull matches containerd's errors for a registry that asks for a password, and for one that issues tokens.
var refusedPull = regexp.MustCompile(`pull access denied|(?i:pull).*(failed to authorize|401 Unauthorized|403 Forbidden)`)

// loadLogins adds the logins from the identity Secret to the job's hosts.toml files.
func (p *provisioner) loadLogins(identityDir string) (err error) {
	for n := range p.Job.RegistryLogins {
		p.Job.RegistryLogins[n].Data, err = os.ReadFile(filepath.Join(identityDir, hostjob.LoginKey(n)))
		if err != nil {
			return fmt.Errorf("read a login from the identity Secret: %w", err)
		}
	}
	p.Job.RegistryHosts = hostsoftware.AddLogins(p.Job.RegistryHosts, p.Job.RegistryLogins)
	return nil
}

// withLoginAdvice names the Secret and the servers if a pull was refused. containerd's own error
// claims that there are no credentials. The advice comes first, because a long message is cut.
func (p *provisioner) withLoginAdvice(err error) error {
	if err == nil || len(p.Job.RegistryLogins) == 0 {
		return err
	}
	if !refusedPull.MatchString(err.Error()) {
		return err
	}
	var servers []string
	for _, login := range p.Job.RegistryLogins {
		server, _, _ := strings.Cut(strings.TrimPrefix(login.URL, "https://"), "/")
		if !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
	}
	return &step.Error{Code: step.ExitCode(err), Err: fmt.Errorf(
		"a pull was refused; check the login for %.200s in Secret %s: %w", strings.Join(servers, ", "), p.Job.PullSecret, err)}
}
