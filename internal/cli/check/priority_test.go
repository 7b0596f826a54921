package check

import (
	"errors"
	"strings"
	"testing"
)

func TestAdviceNamesTheFieldOfARefusal(t *testing.T) {
	for refusal, field := range map[string]string{
		`pods "trial" is forbidden: no PriorityClass with name ci was found`: "template.priorityClassName",
		`denied the request: the label team is required`:                     "template.labels",
	} {
		advice := templateAdvice(errors.New(refusal))
		if !strings.Contains(advice, field) {
			t.Errorf("%s: got %q", refusal, advice)
		}
	}
}
