package cloudconfig

import (
	"errors"
	"path"
	"strings"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/util/sets"
)

// User is an item of users. Empty fields take the host's defaults.
type User struct {
	Name, Gecos, Home, Shell string
	PrimaryGroup             string
	Groups                   []string
	PasswordHash             string
	LockPassword, Inactive   bool
	// Sudo has sudoers rules without the user's name.
	Sudo           []string
	AuthorizedKeys []string
}

func (c *Config) users() decoder {
	names := sets.New[string]()
	return list(func(n *yaml.Node) error { return c.addUser(n, names) })
}

func (c *Config) addUser(n *yaml.Node, earlier sets.Set[string]) error {
	u := User{LockPassword: true}
	var groups []string
	err := fields{
		"name": accountName(&u.Name), "gecos": passwdField(&u.Gecos), "homedir": absolutePath(&u.Home), "shell": absolutePath(&u.Shell),
		"primary_group": accountName(&u.PrimaryGroup), "groups": stringOrList(&groups, accountNames),
		"passwd": passwdField(&u.PasswordHash), "lock_passwd": boolean(&u.LockPassword), "inactive": boolean(&u.Inactive),
		"sudo": sudoRules(&u.Sudo), "ssh_authorized_keys": stringOrList(&u.AuthorizedKeys, singleLine),
	}.decode(n, "key")
	switch {
	case n.Value == "default" || u.Name == "default":
		return errors.New("the user default is defined by a cloud image and is not supported; name a user")
	case err != nil:
		return err
	case strings.Trim(u.Name, "0123456789") == "":
		return expected(n, "the key name with a user name")
	case earlier.Has(u.Name):
		return errors.New("name: an earlier item has the same; merge them")
	}
	for _, names := range groups {
		u.Groups = append(u.Groups, strings.Fields(strings.ReplaceAll(names, ",", " "))...)
	}
	if u.Home != "" {
		u.Home = path.Clean(u.Home)
	}
	earlier.Insert(u.Name)
	c.Users = append(c.Users, u)
	return nil
}

func sudoRules(into *[]string) decoder {
	return func(n *yaml.Node) error {
		var enabled bool
		if boolean(&enabled)(n) != nil {
			return stringOrList(into, singleLine)(n)
		}
		if enabled {
			return expected(n, "sudoers rules or false")
		}
		return nil
	}
}
