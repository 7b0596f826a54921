package management

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/internal/management/managementtest"
	"opdev.io/guestcluster/pkg/steps/step"
)

func tokenUntil(expiry int64) string {
	return "e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, expiry)) + ".signature"
}

func TestConnectNamesTheCause(t *testing.T) {
	type files = map[string][]byte
	without := func(pattern string) func([]byte) files {
		return func(k []byte) files { return files{"kubeconfig": regexp.MustCompile(pattern).ReplaceAll(k, nil)} }
	}
	for name, tt := range map[string]struct {
		token   string
		refusal int
		down    bool
		save    func(kubeconfig []byte) files
		code    int
		text    string
	}{
		"it works": {},
		"a file from Windows under its own name": {save: func(k []byte) files {
			return files{"ci.kubeconfig": append([]byte("\ufeff"), bytes.ReplaceAll(k, []byte("\n"), []byte("\r\n"))...)}
		}},
		"an expired token": {token: tokenUntil(1e9), refusal: http.StatusUnauthorized, code: step.ExitUser,
			text: "the token in Secret management expired at 2001-09-09T01:46:40Z"},
		"a revoked token": {token: tokenUntil(1e10), refusal: http.StatusUnauthorized, code: step.ExitTimeout,
			text: "refuses the credentials in Secret management"},
		"no answer":       {down: true, code: step.ExitTimeout, text: "cannot reach the management cluster at https://127.0.0.1"},
		"no role":         {refusal: http.StatusForbidden, code: step.ExitUser, text: "init --ci tenant"},
		"another cluster": {refusal: http.StatusNotFound, code: step.ExitUser, text: "Guestcluster is not installed at"},
		"another CA":      {save: without(`, certificate-authority-data: [^}]*`), code: step.ExitUser, text: "does not trust"},
		"no namespace":    {save: without(`, namespace: \w+`), code: step.ExitUser, text: "names no namespace"},
		"an empty file":   {save: without(`(?s).*`), code: step.ExitUser, text: "the kubeconfig is empty"},
		"two other keys":  {save: func(k []byte) files { return files{"a": k, "b": k} }, code: step.ExitUser, text: "no key kubeconfig"},
	} {
		t.Run(name, func(t *testing.T) {
			local, api := fakeapi.Start(t), fakeapi.Start(t)
			api.Fault(func(*http.Request) int { return tt.refusal })
			server, kubeconfig := managementtest.Serve(t, api, tt.token+"x")
			data := files{"kubeconfig": kubeconfig}
			if tt.save != nil {
				data = tt.save(kubeconfig)
			}
			if tt.down {
				server.Close()
			}
			local.Put(managementtest.SecretPath, managementtest.SecretWith(data))
			source := Source{Local: local.Config(), Namespace: "ci", Secret: managementtest.Secret, Clock: clock.RealClock{},
				Patience: time.Minute, Pause: wait.Backoff{Duration: 20 * time.Millisecond}}
			if tt.code == step.ExitTimeout {
				source.Patience = 2 * time.Second
			}
			cluster, err := source.Connect(t.Context(), io.Discard)
			if step.ExitCode(err) != tt.code || !strings.Contains(fmt.Sprint(err), tt.text) {
				t.Fatalf("got exit code %d and %v, want %d and %q", step.ExitCode(err), err, tt.code, tt.text)
			}
			if err == nil && cluster.Namespace != managementtest.Namespace {
				t.Errorf("the leases are in namespace %q", cluster.Namespace)
			}
		})
	}
}

func TestConnectWaitsForAStartingManagementCluster(t *testing.T) {
	local, api := fakeapi.Start(t), fakeapi.Start(t)
	var requests atomic.Int32
	api.Before(func(w http.ResponseWriter, _ *http.Request) bool {
		switch requests.Add(1) {
		case 1:
			panic(http.ErrAbortHandler) // This closes the connection without a response.
		case 2, 3: // client-go repeats the first request by itself, so the third is that of another attempt.
			w.WriteHeader(http.StatusForbidden)
			return true
		}
		return false
	})
	_, kubeconfig := managementtest.Serve(t, api, "token")
	local.Put(managementtest.SecretPath, managementtest.SecretWith(map[string][]byte{"kubeconfig": kubeconfig}))
	source := Source{Local: local.Config(), Namespace: "ci", Secret: managementtest.Secret, Clock: clock.RealClock{},
		Patience: time.Minute, Pause: wait.Backoff{Duration: 20 * time.Millisecond}}
	_, err := source.Connect(t.Context(), io.Discard)
	if err != nil || requests.Load() != 4 {
		t.Errorf("got %v after %d requests, want success after 4", err, requests.Load())
	}
}

// init --ci creates a RoleBinding with the role's own name.
func TestTheSuggestedRoleBindingHasAFreeName(t *testing.T) {
	refusal := apierrors.NewForbidden(schema.GroupResource{Resource: "clusterleases"}, "",
		errors.New(`User "system:serviceaccount:ci:builder" cannot get resource`))
	const want = "kubectl create rolebinding guestcluster-lessee.builder -n ci " +
		"--clusterrole=guestcluster-lessee --serviceaccount=ci:builder;"
	err := Classify(nil, "ci", LesseeRole, "read lease", refusal)
	if !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestARefusalWithoutAManagementSecretNamesThatParam(t *testing.T) {
	refusal := apierrors.NewForbidden(schema.GroupResource{Resource: "clusterleases"}, "", errors.New("no"))
	err := Classify(nil, "ci", LesseeRole, "read lease", refusal)
	if !strings.Contains(err.Error(), "management-secret") {
		t.Errorf("got %v", err)
	}
}

func TestWarnOfExpiry(t *testing.T) {
	const day = 24 * time.Hour
	for _, tt := range []struct {
		left, lasting time.Duration
		want          string
	}{
		{8 * day, time.Hour, `^$`},
		{6 * day, time.Hour, "no run gets a cluster.*ci-kubeconfig"},
		{time.Hour, 2 * time.Hour, "unable to release"},
		{8 * day, 9 * day, "unable to release"},
	} {
		c := &Cluster{Config: &rest.Config{BearerToken: tokenUntil(time.Now().Add(tt.left).Unix())}, clock: clock.RealClock{}}
		var got strings.Builder
		c.WarnOfExpiry(tt.lasting, &got)
		if !regexp.MustCompile(tt.want).MatchString(got.String()) {
			t.Errorf("%+v: got %q", tt, got.String())
		}
	}
}
