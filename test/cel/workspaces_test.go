//go:build integration

package cel_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestWorkspaces(t *testing.T) {
	with := func(entries ...string) string {
		return "spec: {template: {workspaces: [" + strings.Join(entries, ", ") + "]}}"
	}
	claim := func(name, size string) string {
		return "{name: " + name + ", volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: " + size + "}}}}}"
	}
	var many []string
	for i := range 17 {
		many = append(many, fmt.Sprintf("{name: w%d, emptyDir: {}}", i))
	}
	rows := []row{
		{name: "every kind", with: with("{name: a, secret: {secretName: a.b}}", "{name: B_b, configMap: {name: a}}", many[0], claim("c", "1Gi"))},
		{name: "no source", with: with("{name: a}"), refused: "set exactly one of"},
		{name: "two sources", with: with("{name: a, emptyDir: {}, configMap: {name: a}}"), refused: "set exactly one of"},
		{name: "kubeconfig", with: with("{name: kubeconfig, emptyDir: {}}"), refused: "reserved"},
		{name: "a name twice", with: with(many[0], many[0]), refused: "Duplicate value"},
		{name: "a variable", with: with("{name: a, secret: {secretName: $(params.a)}}"), refused: "secretName"},
		{name: "two claims", with: with(claim("a", "1Gi"), claim("b", "1Gi")), refused: "only one workspace"},
		{name: "a wrong mode", with: strings.Replace(with(claim("a", "1Gi")), "ReadWriteOnce", "RWO", 1), refused: "accessModes"},
		{name: "16 entries", with: with(many[:16]...)},
		{name: "17 entries", with: with(many...), refused: "at most 16"},
	}
	for _, size := range goodQuantities {
		rows = append(rows, row{name: "size " + size, with: with(claim("a", size))})
	}
	// YAML turns these two numbers into integers.
	bad := slices.DeleteFunc(slices.Clone(badQuantities), func(q string) bool { return q == "14.0" || q == "1e3" })
	for _, size := range slices.Concat(hugeQuantities, bad) {
		rows = append(rows, row{name: "size " + size, with: with(claim("a", size)), refused: "storage"})
	}
	run(t, pools, rows)
}
