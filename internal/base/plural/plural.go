// Package plural makes the words of a message agree with a number.
package plural

import "fmt"

// Count returns the number and the words that fit it, as in "1 lease is" or "2 leases are".
func Count[N int | int32 | uint](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
