// Package secrets reads pull secrets and SSH keys as people save them.
// A problem never quotes a Secret's values.
package secrets

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Missing is the Problem of a Secret that does not exist.
const Missing = "does not exist"

// Input is one value of a Secret. Either Problem is set, or the other fields are.
type Input struct {
	// Value is the form for the guest and the steps, and Stored the form in the Secret.
	Value, Stored []byte
	// Problem continues a sentence whose subject is the Secret.
	Problem string
}

// find parses the first known key that exists, or else the only key that is usable.
func find(secret *corev1.Secret, parse func(key string, stored []byte) Input, known ...string) Input {
	if secret == nil {
		return Input{Problem: Missing}
	}
	keys := slices.Sorted(maps.Keys(secret.Data))
	if len(keys) == 1 {
		known = keys
	}
	for _, key := range known {
		if stored, ok := secret.Data[key]; ok {
			return parse(key, stored)
		}
	}
	works := func(key string) bool { return parse(key, secret.Data[key]).Problem == "" }
	// A key pair counts once.
	usable := slices.DeleteFunc(keys, func(key string) bool { return !works(key) || works(key+".pub") })
	switch len(usable) {
	case 0:
		return Input{Problem: fmt.Sprintf("has no key %s, and no other key is usable", known[0])}
	case 1:
		return parse(usable[0], secret.Data[usable[0]])
	}
	return Input{Problem: fmt.Sprintf("has no key %s, and several others are usable (%.200s)", known[0], strings.Join(usable, ", "))}
}
