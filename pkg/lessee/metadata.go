package lessee

import (
	"strings"

	"opdev.io/guestcluster/internal/base/childmeta"
)

// metadata parses the params labels and annotations.
func (o *Order) metadata() (labels, annotations map[string]string, p *Problem) {
	if labels, p = parsePairs(ParamLabels, strings.ReplaceAll(o.Labels, ",", "\n")); p != nil {
		return nil, nil, p
	}
	if annotations, p = parsePairs(ParamAnnotations, o.Annotations); p != nil {
		return nil, nil, p
	}
	if problem := childmeta.Problem(labels, annotations); problem != "" {
		return nil, nil, Invalid("param %s", problem)
	}
	return labels, annotations, nil
}

func parsePairs(param, text string) (map[string]string, *Problem) {
	var pairs map[string]string
	for line := range strings.Lines(text) {
		key, value, ok := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		switch _, repeated := pairs[key]; {
		case !ok && key == "":
			continue
		case !ok:
			return nil, Invalid("param %s: %.80q has no '=': write one key=value on each line", param, key)
		case repeated:
			return nil, Invalid("param %s: key %.80q is given twice: remove one", param, key)
		case pairs == nil:
			pairs = map[string]string{}
		}
		pairs[key] = strings.TrimSpace(value)
	}
	return pairs, nil
}
