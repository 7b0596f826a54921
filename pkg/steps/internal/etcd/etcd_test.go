package etcd

import (
	"context"
	"testing"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

func TestOnlyAVoterAmongOthersIsRemoved(t *testing.T) {
	const voter, learner = `{"header":{"member_id":"7"}}`, `{"header":{"member_id":"7"},"isLearner":true}`
	const two = `{"members":[{"ID":"1"},{"ID":"7"}]}`
	for name, tt := range map[string]struct {
		status, list, removal string
		passes                bool
	}{
		"no member runs":    {passes: true},
		"a learner":         {status: learner, passes: true},
		"the only voter":    {status: voter, list: `{"members":[{"ID":"1","isLearner":true},{"ID":"7"}]}`, passes: true},
		"one of two":        {status: voter, list: two, removal: "{}", passes: true},
		"without a quorum":  {status: voter, list: two, removal: `{"message":"etcdserver: unhealthy cluster"}`},
		"no answer in JSON": {status: "Bad Gateway"},
	} {
		removed := ""
		err := Host(func(_ context.Context, c sshconn.Command) (string, error) {
			switch {
			case tt.status == "":
				return "", &sshconn.ExitError{Code: exitNoMember}
			case c.Vars["method"] == "maintenance/status":
				return tt.status, nil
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
