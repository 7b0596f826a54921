// Package cloudconfig parses the cloud-config of Cluster API's kubeadm bootstrap
// provider, and refuses whatever the step bootstrap-machine cannot apply.
// The data is secret, so errors name modules, keys and lines, but no values.
package cloudconfig

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/base/yamllimit"
)

var (
	jinjaHeader = regexp.MustCompile(`^\s*(?i:## *template: *jinja)[ \t]*\n`)
	header      = regexp.MustCompile(`^\s*#cloud-config(\s|$)`)
)

// decoding lets only one of the controller's workers decode a cloud-config at a time, which bounds the peak memory.
var decoding sync.Mutex

// Config is a valid cloud-config.
type Config struct {
	// BootScript and RunScript are bootcmd and runcmd as scripts for /bin/sh.
	BootScript, RunScript string
	Files                 []File
	Users                 []User
}

// Parse validates bootstrap data before a host is chosen. Variables get example values.
func Parse(data []byte) (*Config, error) {
	return Render(data, Instance{ID: "id", Hostname: "host", IPv4: "192.0.2.1", ProviderID: "guestcluster://id"})
}

// Render parses bootstrap data for a host.
func Render(data []byte, instance Instance) (*Config, error) {
	text := string(savedtext.Normalize(data))
	jinja := jinjaHeader.FindString(text)
	switch trimmed := strings.TrimSpace(text); {
	case trimmed == "":
		return nil, errors.New("the bootstrap data is empty; check the bootstrap provider")
	case trimmed[0] == '{' && strings.Contains(text, `"ignition"`):
		return nil, errors.New("the format Ignition is not supported; set the KubeadmConfig's format to cloud-config")
	case !header.MatchString(text[len(jinja):]):
		return nil, errors.New("the bootstrap data does not start with #cloud-config; scripts, archives and compressed data are not supported")
	}
	if jinja != "" {
		var err error
		if text, err = instance.expand(text); err != nil {
			return nil, err
		}
	}
	decoding.Lock()
	defer decoding.Unlock()
	documents, err := parseYAML(text)
	if errors.Is(err, yamllimit.ErrExceeded) {
		return nil, fmt.Errorf("the cloud-config: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf(`%w; check the KubeadmConfig for a value with ": " that needs inner quotes, or file content that starts with a space`, err)
	}
	if len(documents) != 1 {
		return nil, fmt.Errorf("the cloud-config has %d YAML documents; it needs one", len(documents))
	}
	c := &Config{}
	modules := fields{"bootcmd": script(&c.BootScript), "write_files": list(c.addFile), "users": c.users(), "runcmd": script(&c.RunScript)}
	if err := modules.decode(withoutHarmless(documents[0], modules), "module"); err != nil {
		return nil, err
	}
	// HostRequirements decodes kubeadm's configuration files as one text and cannot return an error, so check them here.
	path, joined := c.kubeadmConfig()
	err = yamllimit.Check([]byte(joined))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// script joins commands: a string is a line of shell, a list is a program with its arguments.
func script(into *string) decoder {
	var lines strings.Builder
	return list(func(n *yaml.Node) error {
		for _, argument := range n.Content {
			if isNull(argument) { // cloud-init passes it as Python prints it
				argument.SetString("None")
			}
		}
		var words []string
		if err := stringOrList(&words, text)(n); err != nil {
			return err
		}
		if n.Kind == yaml.SequenceNode {
			for i, word := range words {
				words[i] = shellword.Quote(word)
			}
		}
		lines.WriteString(strings.Join(words, " ") + "\n")
		*into = lines.String()
		return nil
	})
}
