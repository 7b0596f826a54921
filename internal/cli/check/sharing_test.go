package check

import (
	"regexp"
	"strings"
	"testing"
)

// expectReport requires a match of want and none of absent. Either may be empty.
func expectReport(t *testing.T, found objects, want, absent string) {
	t.Helper()
	text := reportOn(t, found)
	if !regexp.MustCompile(want).MatchString(text) {
		t.Errorf("want a match of %s:\n%s", want, text)
	}
	if absent != "" && regexp.MustCompile(absent).MatchString(text) {
		t.Errorf("want no match of %s:\n%s", absent, text)
	}
}

func TestWhomAPoolAllows(t *testing.T) {
	const (
		open    = `note +Allowed namespaces of p: .*every namespace.*\n +\$ kubectl edit clusterpool p -n clusters\n`
		missing = `note +Allowed namespaces of p: namespace gone does not exist`
		none    = "Allowed namespaces"
	)
	for name, tt := range map[string]struct{ selector, want, absent string }{
		"nobody":                {selector: "null", absent: none},
		"everybody":             {selector: "{}", want: open},
		"empty parts":           {selector: "{matchLabels: {}, matchExpressions: []}", want: open},
		"a label":               {selector: "{matchLabels: {team: gone}}", absent: none},
		"a deleted team":        {selector: "{matchLabels: {NAME: gone}}", want: missing},
		"one of two is deleted": {"{matchExpressions: [{key: NAME, operator: In, values: [ci, gone]}]}", missing, "namespace ci "},
		"an excluded name":      {selector: "{matchExpressions: [{key: NAME, operator: NotIn, values: [gone]}]}", absent: none},
		"an unreadable team":    {selector: "{matchLabels: {NAME: hidden}}", absent: none},
	} {
		t.Run(name, func(t *testing.T) {
			selector := strings.ReplaceAll(tt.selector, "NAME", "kubernetes.io/metadata.name")
			expectReport(t, objects{
				poolsPath:                   "items: [{metadata: {name: p}, spec: {type: custom, allowedNamespaces: " + selector + "}}]",
				"/api/v1/namespaces/ci":     "metadata: {name: ci}",
				"/api/v1/namespaces/hidden": forbidden,
			}, tt.want, tt.absent)
		})
	}
}
