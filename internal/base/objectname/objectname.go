// Package objectname recognizes references that no object can match, such as NAMESPACE/NAME or KIND/NAME.
package objectname

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Problem says what is wrong with the name of a Secret, a ConfigMap or a custom resource, or returns "".
// The text starts with the field's path.
func Problem(field, name string) string {
	if len(validation.IsDNS1123Subdomain(name)) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %q cannot be the name of an object: write only the name, without a namespace or a kind, "+
		"in lowercase letters, digits, dashes and dots", field, name)
}

// Refused reports whether client-go sent no request because the name does not fit in a URL's path.
// No such object exists, but the error has no type that would tell it from an outage.
func Refused(err error) bool {
	return err != nil && strings.HasPrefix(err.Error(), "invalid resource name ")
}
