package etcd

import (
	"context"
	"errors"
	"slices"
	"testing"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

const (
	first  = "--initial-advertise-peer-urls=https://192.0.2.7:2380\n--initial-cluster=own=https://192.0.2.7:2380"
	joined = first + ",down=https://192.0.2.1:2380,up=https://[2001:db8::2]:2380\n"
)

func TestOnlyAVoterAmongOthersIsRemoved(t *testing.T) {
	const voter = `{"members":[{"ID":"1"},{"ID":"7","peerURLs":["https://192.0.2.7:2380"]}]}`
	const learner = `{"members":[{"ID":"7","peerURLs":["https://192.0.2.7:2380"],"isLearner":true}]}`
	for name, tt := range map[string]struct {
		flags, list, removal string
		passes               bool
	}{
		"no member":         {passes: true},
		"the first member":  {flags: first, passes: true},
		"a learner":         {flags: joined, list: learner, passes: true},
		"a removed member":  {flags: joined, list: `{"members":[{"ID":"1"}]}`, passes: true},
		"a voter":           {flags: joined, list: voter, removal: "{}", passes: true},
		"a recorded login":  {flags: joined, list: "guestcluster ready\n" + voter, removal: "guestcluster ready\n{}", passes: true},
		"without a quorum":  {flags: joined, list: voter, removal: `{"message":"etcdserver: unhealthy cluster"}`},
		"no answer in JSON": {flags: joined, list: "Bad Gateway"},
	} {
		removed := ""
		err := Host(func(_ context.Context, c sshconn.Command) (string, error) {
			switch {
			case c.Script == flagsScript:
				return tt.flags, nil
			case c.Vars["address"] != "[2001:db8::2]:2379":
				return "", errors.New("refused")
			case c.Vars["method"] == "cluster/member/list":
				return tt.list, nil
			}
			removed = c.Vars["request"]
			return tt.removal, nil
		}).Leave(t.Context())
		if (err == nil) != tt.passes || (removed == `{"ID": "7"}`) != (tt.removal != "") {
			t.Errorf("%s: %v, after the removal of %q", name, err, removed)
		}
	}
}

func FuzzParsePeers(f *testing.F) {
	f.Add(joined)
	f.Add("--initial-cluster=a,=,b=:")
	f.Fuzz(func(t *testing.T, flags string) {
		_, others := parsePeers(flags)
		if slices.Contains(others, "") {
			t.Errorf("an address of %q is empty", others)
		}
	})
}
