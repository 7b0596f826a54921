package sshhost

import (
	"slices"
	"strings"
	"testing"
)

// The key of adminKubeconfig is the text "key".
const adminKubeconfig = `apiVersion: v1
kind: Config
users:
- name: kubernetes-admin
  user: {client-key-data: a2V5}
`

func TestOnlyAKubeconfigWithNothingButTheKeyIsACopy(t *testing.T) {
	keys := adminKeys(sections{"super-admin.conf": {adminKubeconfig}, "admin.conf": {"users: [{name: a, user: {token: t}}]"}})
	for name, tt := range map[string]struct {
		text string
		want bool
	}{
		"a copy":                 {adminKubeconfig, true},
		"a copy with a context":  {adminKubeconfig + "contexts: [{name: mine, context: {namespace: a}}]", true},
		"a copy from Windows":    {"\ufeff" + strings.ReplaceAll(adminKubeconfig, "\n", "\r\n"), true},
		"a copy as JSON":         {`{"users": [{"name": "renamed", "user": {"client-key-data": "a2V5"}}]}`, true},
		"a merged kubeconfig":    {adminKubeconfig + "- {name: owner, user: {token: t}}", false},
		"another cluster's key":  {strings.ReplaceAll(adminKubeconfig, "a2V5", "b3du"), false},
		"a user without a key":   {"users: [{name: a, user: {token: t}}]", false},
		"a file without a user":  {"", false},
		"a file that is no YAML": {"{", false},
	} {
		if key, ok := onlyKey(tt.text); (ok && slices.Contains(keys, key)) != tt.want {
			t.Errorf("%s: got %v, %t", name, key, ok)
		}
	}
}

func TestKubeconfigsAreNotSoughtOnShares(t *testing.T) {
	s := newSurvey(nil, sections{
		"file-systems": {"/ ext4 8:1 /\n/net nfs4 0:50 /\n/auto autofs 0:51 /\n/home/b/.kube cifs 0:52 /"},
		"homes":        {"/root\n/\n/\n/net/a\n/auto/a\n/home/a\n/home/b\n/home/listed"},
		"entries":      {"10001 replaced /home/listed/.kube/config"}, "place /home/listed/.kube/": {"/home/listed/.kube"},
	})
	want := []string{"/root/.kube/config", "/.kube/config", "/home/a/.kube/config", "/home/c /.kube/config"}
	if got := s.homeKubeconfigs([]string{"/home/a", "/home/b", "/home/c "}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
