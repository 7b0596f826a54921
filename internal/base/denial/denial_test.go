package denial

import (
	"errors"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestIs(t *testing.T) {
	status := func(code int32, message string) error {
		return &apierrors.StatusError{ErrStatus: metav1.Status{Code: code, Message: message}}
	}
	for name, row := range map[string]struct {
		err  error
		want bool
	}{
		"no error":                    {nil, false},
		"RBAC":                        {status(403, "cannot create"), true},
		"validation":                  {status(422, "spec: Required value"), true},
		"a bad request":               {status(400, ""), true},
		"a webhook with its own code": {status(409, `admission webhook "x" denied the request`), true},
		"a failing webhook":           {status(500, `failed calling webhook "x"`), true},
		"an outage":                   {status(500, "etcdserver: leader changed"), false},
		"a recreated object":          {status(422, "metadata.uid: field is immutable"), false},
		"a denial behind a conflict":  {errors.Join(status(409, ""), fmt.Errorf("delete: %w", status(422, ""))), true},
	} {
		if got := Is(row.err); got != row.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestMessage(t *testing.T) {
	const shown = "request 1f-9c: read tcp 192.0.2.1:40112: reset"
	for text, want := range map[string]string{
		"request e07-ab: read tcp 192.0.2.7:51000: reset": shown,
		"denied\npassword=hunter2":                        "denied; password=[redacted]",
	} {
		if got := Message(errors.New(text), []metav1.Condition{{Message: shown}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
