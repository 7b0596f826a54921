package compat

import (
	"os"
	"path/filepath"
	"strings"
)

// readMetrics reads the list of series and labels that test/broker compares
// with a scrape of the controllers.
func readMetrics(tree string) (map[string]members, error) {
	text, err := os.ReadFile(filepath.Join(tree, "test/broker/testdata/metrics.txt"))
	if err != nil {
		return nil, err
	}
	found := map[string]members{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		labels := members{}
		for _, label := range words[1:] {
			// A new label splits a series, so queries must account for it.
			labels["label "+label] = member{Required: true}
		}
		found[words[0]] = labels
	}
	return found, nil
}
