//go:build linux

package bootstrapmachine

import (
	"os"
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// namesWorld runs names.sh on a folder, with the file kernel as the hostname. It resets twice, as an interrupted reset does.
const namesWorld = `
etc=$PWD/etc kernel_hostname=$PWD/kernel
mkdir bin etc
for tool in systemctl restorecon; do printf '#!/bin/sh\n' >bin/$tool; chmod +x bin/$tool; done
PATH=$PWD/bin:$PATH
on_reset() { undo=("$@"); }
journal() { :; }
printf '127.0.0.1 localhost\n\n192.0.2.9 mirror\n' >etc/hosts
echo old >etc/hostname
echo dhcp >kernel
eval "$SETUP"
record_names
eval "$COMMANDS"
[[ $CUT ]] || record_final_names
eval "$OWNER"
"${undo[@]}"
"${undo[@]}"
for file in etc/* kernel; do echo "$file $(stat -c %a "$file") $(tr '\n' '|' <"$file")"; done
`

func TestNamesAreRestored(t *testing.T) {
	const (
		hosts     = "etc/hosts 644 127.0.0.1 localhost||192.0.2.9 mirror|\n"
		original  = "etc/hostname 644 old|\n" + hosts + "kernel 644 dhcp|\n"
		overwrite = `printf '127.0.0.1 node localhost\n' >etc/hosts; echo node | tee etc/hostname >kernel; echo PRETTY_HOSTNAME=Node >etc/machine-info`
	)
	for name, tt := range map[string]struct{ setup, commands, cut, owner, want string }{
		"nothing":                {want: original},
		"everything":             {commands: overwrite, want: original},
		"commands cut off":       {commands: overwrite, cut: "yes", want: original},
		"mode and deletion":      {commands: "chmod 600 etc/hosts; rm etc/hostname", want: original},
		"static name and reboot": {commands: "echo node >etc/hostname", owner: "echo node >kernel", want: original},
		"bind mount": {
			setup: `printf '#!/bin/sh\ncase $* in *etc/hosts) exit 1; esac; PATH=${PATH#*:} exec mv "$@"\n' >bin/mv; chmod +x bin/mv`, commands: overwrite + "; chmod 600 etc/hosts", want: original,
		},
		"only the owner": {
			owner: "echo a >etc/hosts; echo new | tee etc/hostname >kernel",
			want:  "etc/hostname 644 new|\netc/hosts 644 a|\nkernel 644 new|\n",
		},
		"both append": {
			commands: "echo '192.0.2.1 [api]*' >>etc/hosts", owner: "sed -i /mirror/d etc/hosts; printf '192.0.2.8 db' >>etc/hosts",
			want: "etc/hostname 644 old|\netc/hosts 644 127.0.0.1 localhost||192.0.2.8 db|\nkernel 644 dhcp|\n",
		},
		"the owner after an overwrite": {
			commands: overwrite, owner: "echo '192.0.2.8 mirror' >>etc/hosts; echo new | tee etc/hostname >kernel; echo LOCATION=b >>etc/machine-info",
			want: "etc/hostname 644 new|\netc/hosts 644 192.0.2.8 mirror|127.0.0.1 localhost||192.0.2.9 mirror|\netc/machine-info 644 LOCATION=b|\nkernel 644 new|\n",
		},
		"pretty name": {
			setup: "printf 'PRETTY_HOSTNAME=Old\nLOCATION=a\n' >etc/machine-info", commands: overwrite, owner: "echo LOCATION=b >>etc/machine-info",
			want: "etc/hostname 644 old|\n" + hosts + "etc/machine-info 644 LOCATION=b|PRETTY_HOSTNAME=Old|\nkernel 644 dhcp|\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			command := exec.CommandContext(t.Context(), "bash", "-c", "set -euo pipefail; shopt -s inherit_errexit nullglob; umask 022; journal_dir=$PWD\n"+namesScript+namesWorld)
			command.Dir = t.TempDir()
			command.Env = []string{"PATH=" + os.Getenv("PATH"), "SETUP=" + tt.setup, "COMMANDS=" + tt.commands, "CUT=" + tt.cut, "OWNER=" + tt.owner}
			out, err := command.CombinedOutput()
			if diff := cmp.Diff(tt.want, string(out)); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
		})
	}
}
