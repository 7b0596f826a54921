package broker

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyAListThatAcceptsACacheIsStale(t *testing.T) {
	for name, tt := range map[string]struct{ query, want string }{
		"an informer's first list reads the past": {"resourceVersion=0", "resourceVersion=7&resourceVersionMatch=Exact"},
		"a list without a version is consistent":  {"labelSelector=a", "labelSelector=a"},
	} {
		t.Run(name, func(t *testing.T) {
			blind := NewBlindfold("pipelineruns", 2, Past)
			blind.unseen([]byte(`{"type":"ADDED","object":{"metadata":{"resourceVersion":"7"}}}`))
			var got string
			transport := blind.Reborn(roundTripper(func(r *http.Request) (*http.Response, error) {
				got = r.URL.RawQuery
				return httptest.NewRecorder().Result(), nil
			}))
			if _, err := transport.RoundTrip(httptest.NewRequest(http.MethodGet, "/pipelineruns?"+tt.query, nil)); err != nil {
				t.Fatal(err)
			}
			if got != tt.want {
				t.Errorf("the server got the query %q, want %q", got, tt.want)
			}
		})
	}
}
