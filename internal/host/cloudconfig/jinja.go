package cloudconfig

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// jinjaToken matches a raw block (group 1), an expression (2), or the start of anything else.
	// cloud-init sets trim_blocks, which drops the newline after a block.
	jinjaToken = regexp.MustCompile(`(?s)\{%\s*raw\s*%\}(.*?)\{%\s*endraw\s*%\}\n?|\{\{([^{}]*)\}\}|\{[{%#]`)
	subscript  = regexp.MustCompile(`\['([\w-]+)'\]|\["([\w-]+)"\]`)
	// Any other expression may be part of a secret.
	printableVariable = regexp.MustCompile(`^((ds|v1)\.[\w.]{1,60}|[a-z_]{1,32})$`)
)

// Instance holds the values of a template's variables. They are inserted without quoting.
type Instance struct {
	ID, Hostname, IPv4, ProviderID string
}

func (i Instance) lookup(name string) (string, bool) {
	switch name {
	case "ds.meta_data.hostname", "ds.meta_data.local_hostname", "ds.meta_data.name":
		return i.Hostname, true
	case "v1.local_hostname", "local_hostname":
		short, _, _ := strings.Cut(i.Hostname, ".")
		return short, true
	case "ds.meta_data.instance_id", "v1.instance_id", "instance_id", "ds.meta_data.uuid":
		return i.ID, true
	case "ds.meta_data.local_ipv4":
		return i.IPv4, true
	case "ds.meta_data.provider_id":
		return i.ProviderID, true
	}
	return "", false
}

// expand renders variables and raw blocks, and refuses all other Jinja.
func (i Instance) expand(template string) (string, error) {
	var out strings.Builder
	for rest := template; ; {
		match := jinjaToken.FindStringSubmatchIndex(rest)
		if match == nil {
			return out.String() + rest, nil
		}
		var name, value string
		var known bool
		switch {
		case match[2] >= 0:
			value, known = rest[match[2]:match[3]], true
		case match[4] >= 0:
			name = subscript.ReplaceAllStringFunc(strings.TrimSpace(rest[match[4]:match[5]]), func(key string) string {
				return "." + strings.ReplaceAll(strings.Trim(key, `[]'"`), "-", "_")
			})
			value, known = i.lookup(name)
		}
		if !known {
			return "", unsupportedJinja(template, len(template)-len(rest)+match[0], name)
		}
		out.WriteString(rest[:match[0]] + value)
		rest = rest[match[1]:]
	}
}

func unsupportedJinja(template string, offset int, name string) error {
	what := map[byte]string{'{': "expression {{", '%': "statement {%", '#': "comment {#"}[template[offset+1]]
	if printableVariable.MatchString(name) {
		what = "variable " + name
	}
	return fmt.Errorf("unsupported Jinja %s on line %d; in the KubeadmConfig, replace another provider's variable with its value "+
		"or with one such as ds.meta_data.local_hostname. Only if the host needs this very text, enclose it in {%% raw %%} and {%% endraw %%}",
		what, strings.Count(template[:offset], "\n")+1)
}
