package cli

import (
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"
)

func TestUsageErrorsSayWhatToType(t *testing.T) {
	for line, want := range map[string]string{
		"init --pool clusters":          "unknown flag: --pool; did you mean --pools or --allow-pool?\n",
		"check --pools a/b":             "unknown flag: --pools; did you mean --pool?\n",
		"init --types=crc":              "did you mean --type?\n",
		"recover a --force":             "did you mean --force-reset?\n",
		"list":                          "Did you mean this?\n\tstatus\n",
		"ls":                            "\tstatus\n",
		"get leases":                    "\tstatus\n\tdescribe\n",
		"delete dev":                    "Did you mean this?\n\trelease\n",
		"shell":                         "Did you mean this?\n\trun\n",
		"init --colour":                 "unknown flag: --colour\n",
		"init -p":                       "unknown shorthand flag: 'p' in -p\n",
		"init --pools a --type crc hcp": `unexpected argument "hcp": separate several values with commas, as in --type crc,hcp` + "\n",
		"init --type crc hcp --ci a --allow-pool a/b":       "as in --type crc,hcp\n",
		"init --type crc --ci a --allow-pool a/b a/c":       "as in --allow-pool a/b,a/c\n",
		"check --type crc hcp host":                         "as in --type crc,hcp,host\n",
		"init clusters":                                     "init takes only flags\n",
		"status --as-group a --as u clusters":               "status takes only flags\n",
		"recover":                                           "name the hosts, or use --all",
		"drain":                                             "name the hosts, or use --selector or --all",
		"drain a --all":                                     "name the hosts, or use --selector or --all",
		"uncordon --all -l a=b":                             "name the hosts, or use --selector or --all",
		"drain -l a=b=c":                                    "--selector: ",
		"recover a --all":                                   "name the hosts, or use --all",
		"recover --all --accept":                            "--accept needs the names of the hosts; --all only retries",
		"recover --all --force-reset":                       "--all only retries",
		"recover --all --accept-host-key SHA256:a":          "--all only retries",
		"recover a --accept --force-reset":                  "one after the other",
		"recover a -A":                                      "needs --all",
		"recover a --confirm 0123456789abcdef":              "--confirm needs --accept or --force-reset",
		"recover a --accept-host-key MD5:00:11:22:33:44:55": "ssh-keygen -lf",
	} {
		streams, _, _, stderr := genericiooptions.NewTestIOStreams()
		args := strings.Fields("kubectl-guestcluster " + line + " --kubeconfig=" + t.TempDir() + "/none")
		if code := Main(t.Context(), args, streams); code != 1 || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit status %d, want 1 and %q in:\n%s", line, code, want, stderr)
		}
	}
}

func TestRunReportsItsFlagsBeforeAMissingProgram(t *testing.T) {
	t.Setenv("KUBECONFIG", t.TempDir()+"/none")
	for line, tt := range map[string]struct {
		code int
		want string
	}{
		"run clusters/okd-pool -- true":         {125, "--pool is missing"},
		"run --pool p --selector a=b ./missing": {125, "--pool and --selector are both set"},
		"run --lease dev --ttl 1h ./missing":    {125, "--lease and --ttl are both set"},
		"run --pool p ./missing":                {127, "./missing"},
		"run --lease dev ./missing":             {127, "./missing"},
	} {
		code, got := runPlugin(t, line)
		if code != tt.code || !strings.Contains(got, tt.want) {
			t.Errorf("%s: exit status %d, want %d and %q in:\n%s", line, code, tt.code, tt.want, got)
		}
	}
}
