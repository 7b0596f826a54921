package hostjob

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// DifferencesID identifies a list of differences, in any order. It is empty for an empty list.
func DifferencesID(differences []string) string {
	if len(differences) == 0 {
		return ""
	}
	hash := sha256.New()
	for _, difference := range slices.Sorted(slices.Values(differences)) {
		fmt.Fprintf(hash, "%d:%s", len(difference), difference)
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:8])
}
