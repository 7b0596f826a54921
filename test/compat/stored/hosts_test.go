//go:build integration

package stored

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/test/internal/broker"
)

// mirrorLogin is what kubectl wrote to the Secret mirror-login of the scenario logins. The pool has a hash of it.
const mirrorLogin = `{"auths":{"mirror.example.com":{"username":"ci","password":"sesame","auth":"Y2k6c2VzYW1l"}}}`

// keepMirrorLogin repeats the provisioning run of a host instance, whose identity Secret must still have the login of
// its mirror where the current step reads it.
func keepMirrorLogin(pools, _ Namespace, _ *broker.Guests) {
	instance := "ClusterInstance/" + pools.Get("ClusterInstance", names)
	first := pools.RunOf(instance)
	pools.must(shared.Tekton.TektonV1().PipelineRuns(pools.Name).Delete(pools.T.Context(), first, metav1.DeleteOptions{}))
	pools.Await(instance, "{.status.run.attempt}", "1")
	pools.RunOf(instance)

	read := func(key string) []byte {
		value, err := base64.StdEncoding.DecodeString(pools.Get("Secret", "{.items[*].data."+strings.ReplaceAll(key, ".", `\.`)+"}"))
		pools.must(err)
		return value
	}
	var job hostjob.Provision
	pools.must(json.Unmarshal(read(hostjob.ProvisionKey), &job))
	if len(job.RegistryLogins) != 1 {
		pools.T.Fatalf("the job has the logins %v, want one", job.RegistryLogins)
	}
	login := job.RegistryLogins[0]
	got := login.Registry + " " + login.URL + " " + string(read(hostjob.LoginKey(0)))
	want := "registry.example.com https://mirror.example.com/v2 " + redacted
	if got != want {
		pools.T.Errorf("the login is %q, want %q", got, want)
	}
}

// A reset step of ed2ca91f can leave this report in the ConfigMap of a Host for the next controller.
func TestStoredReportAsksForACheck(t *testing.T) {
	var report hostjob.Report
	err := json.Unmarshal([]byte(`{"id":"lab-a-reset-3-0","recheck":true}`), &report)
	if err != nil || !report.Recheck {
		t.Errorf("got %+v, %v", report, err)
	}
}
