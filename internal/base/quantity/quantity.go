// Package quantity guards the parsing of quantities that no API server has validated.
// Kubernetes' parser takes many minutes to round one such as 1e-999999999.
package quantity

import (
	"regexp"

	"k8s.io/apimachinery/pkg/api/resource"
)

// hugeExponent matches a JSON string that may be a number with an exponent of four digits or more.
var hugeExponent = regexp.MustCompile(`"[^"A-Za-z]*[eE][-+]?[0-9]{4}[^"A-Za-z]*"`)

// MayStall reports whether decoding the output of json.Marshal into a type with quantities could stall.
func MayStall(encoded []byte) bool { return hugeExponent.Match(encoded) }

// Parse is resource.ParseQuantity, but refuses a huge exponent.
func Parse(text string) (resource.Quantity, error) {
	if MayStall([]byte(`"` + text + `"`)) {
		return resource.Quantity{}, resource.ErrSuffix
	}
	return resource.ParseQuantity(text)
}
