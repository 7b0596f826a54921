package hostjob

import "strconv"

// RegistryLogin is the login for one table of a file in Provision.RegistryHosts.
type RegistryLogin struct {
	// Registry names the file, and URL the table.
	Registry string `json:"registry"`
	URL      string `json:"url"`
	// Data is USER:PASSWORD. It has a key of its own in the identity Secret, so that it is hidden in the log of a failure.
	Data []byte `json:"-"`
}

// LoginKey holds the data of an entry of Provision.RegistryLogins in the identity Secret.
func LoginKey(index int) string { return "registry-login-" + strconv.Itoa(index) }
