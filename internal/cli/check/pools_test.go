package check

import (
	"regexp"
	"testing"
)

func TestASharedPoolNeedsLeaseLimits(t *testing.T) {
	const (
		shared = "allowedNamespaces: {matchLabels: {team: a}}, "
		patch  = `.*\n +\$ kubectl patch clusterpool p -n clusters --type=merge -p '\{"spec":\{"lease":\{`
		length = `note +Lease length of p: .*lease\.maxTTL` + patch + `"maxTTL":"DURATION"\}\}\}'\n`
		number = `note +Leases per namespace of p: .*lease\.maxPerNamespace` + patch + `"maxPerNamespace":NUMBER\}\}\}'\n`
	)
	for name, tt := range map[string]struct {
		spec           string
		length, number bool
	}{
		"a private pool":       {spec: "lease: {}"},
		"both limits":          {spec: shared + "lease: {maxTTL: 8h, maxPerNamespace: 1}"},
		"no lease policy":      {spec: shared + "maxSize: 2", length: true, number: true},
		"open to all":          {spec: "allowedNamespaces: {}", length: true, number: true},
		"only a default TTL":   {spec: shared + "lease: {defaultTTL: 1h, maxPerNamespace: 1}", length: true},
		"only the longest TTL": {spec: shared + "lease: {maxTTL: 8h}", number: true},
	} {
		t.Run(name, func(t *testing.T) {
			pool := "{metadata: {name: p, namespace: clusters}, spec: {type: custom, " + tt.spec + "}}"
			text := reportOn(t, objects{poolsPath: "items: [" + pool + "]"})
			for warning, want := range map[string]bool{length: tt.length, number: tt.number} {
				if regexp.MustCompile(warning).MatchString(text) != want {
					t.Errorf("want a match of %s to be %t:\n%s", warning, want, text)
				}
			}
		})
	}
}

func TestAFailedAttemptIsANote(t *testing.T) {
	pool := func(reason string) objects {
		return objects{poolsPath: `items: [{metadata: {name: p}, spec: {type: custom}, status: {conditions: [
 {type: ProvisioningAllowed, status: "True"}, {type: Ready, status: "True", reason: ` + reason + `, message: no disk}]}}]`}
	}
	expectReport(t, pool("Retrying"), `note +Pool p: Retrying: no disk\n +\$ kubectl guestcluster describe pool/p`, "pass +Pool p")
	expectReport(t, pool("PoolReady"), "pass +Pool p", "note +Pool p")
}
