package cloudconfig

import (
	"strings"
	"testing"
)

func TestHarmlessModulesChangeNothing(t *testing.T) {
	const commands = "runcmd: [a]\n"
	want := render(t, headers+commands)
	for _, body := range []string{
		// As Cluster API's templates write them.
		"ntp:\n  enabled: false\n  servers:\n", "ntp:\n  enabled: false\n  servers:\n    - time.invalid\n", "disk_setup:\nfs_setup:\n", "mounts:\n  - \n",
		"write_files:\n-   path: /dev/null\n    owner: root:root\n    permissions: '0440'\n    content: |\n      placeholder\n",
		"write_files: [{path: //dev/./null, append: true}]",
		"ntp:", "ntp: {}", "ntp: {servers: []}", "ntp: {enabled: no}", "packages: []", "ca_certs: {trusted: []}", "timezone: ''", "groups: []",
		"users: []", "users: {}", "bootcmd: ''", "bootcmd: [~]", "write_files:\n- \n",
		"package_update: false\npackage_upgrade: False\npackage_reboot_if_required: off", "preserve_hostname: true\nmanage_etc_hosts: false",
		"growpart: {mode: off}\nresize_rootfs: false", "growpart: {mode: 'off'}", "ssh_pwauth: unchanged\nssh_deletekeys: false\ndisable_root: false",
		"final_message: done\noutput: {all: '| tee -a /var/log/cloud-init-output.log'}\nmerge_how: [{name: list, settings: [append]}]",
	} {
		equal(t, render(t, headers+commands+body), want)
	}
}

func TestModulesThatChangeAHostAreRefused(t *testing.T) {
	for _, body := range []string{
		"ntp: {enabled: true}", "ntp: {servers: [a]}", "ntp: {enabled: maybe}", "ntp: {enabled: false, enabled: true}", "ntp: {enabled: ~, pools: [a]}",
		"package_update: true", "package_upgrade: [false]", "preserve_hostname: false", "manage_etc_hosts: localhost", "ssh_pwauth: false",
		"growpart: {mode: auto}", "groups: {admins: []}", "mounts: [[a, /b]]", "packages: [[], a]", "locale: de_DE",
	} {
		module, _, _ := strings.Cut(body, ":")
		if _, err := Parse([]byte(headers + body)); err == nil || !strings.Contains(err.Error(), "unsupported module "+module+";") {
			t.Errorf("%s: got %v", body, err)
		}
	}
	for _, body := range []string{"write_files: [{path: /dev/null/a}]", "write_files: [{path: /dev/sda}]", "S3CRET:", "runcmd:\nruncmd: [a]", "users: {name: a}"} {
		if _, err := Parse([]byte(headers + body)); err == nil {
			t.Errorf("%s was accepted", body)
		}
	}
}

// cloud-init skips an empty command, and passes an empty argument as Python prints it (util.py: shellify).
func TestNullArgumentKeepsItsPlace(t *testing.T) {
	equal(t, render(t, headers+"runcmd:\n-\n- [cp, ~, null, '', 'null']\n- - echo\n  -\n").RunScript, "'cp' 'None' 'None' '' 'null'\n'echo' 'None'\n")
}
