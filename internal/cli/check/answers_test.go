package check

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
)

// countingLimiter counts the waits of a client, and never delays it.
type countingLimiter struct {
	flowcontrol.RateLimiter
	waits int32
}

func (l *countingLimiter) Wait(context.Context) error {
	l.waits++
	return nil
}

func TestFiftyPoolsTakeTheRequestsOfOne(t *testing.T) {
	const reviews, allowed = "/apis/authorization.k8s.io/v1/", "status: {allowed: true}"
	for name, spec := range map[string]string{
		"pools of type crc":    "type: crc, template: {crcVersion: 4.22.7}",
		"pools of type hcp":    "type: hcp",
		"pools of type host":   "type: host, template: {host: {inventoryRef: {name: lab}}}",
		"pools of type pod":    "type: pod, template: {pod: {image: node}}",
		"pools of type custom": "type: custom, provisioning: {pipeline: mine}",
	} {
		t.Run(name, func(t *testing.T) {
			requestsFor := func(pools int) int32 {
				var items strings.Builder
				for n := range pools {
					fmt.Fprintf(&items, "{metadata: {name: p%d, namespace: clusters}, spec: {%s}},", n, spec)
				}
				all := maps.Clone(openShift)
				maps.Copy(all, onlyCRDs)
				all[poolsPath] = "items: [" + items.String() + "]"
				all[reviews+"subjectaccessreviews"] = allowed
				all[reviews+"namespaces/clusters/localsubjectaccessreviews"] = allowed
				var requests atomic.Int32
				server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					requests.Add(1)
					all.ServeHTTP(w, r)
				}))
				defer server.Close()
				limiter := &countingLimiter{}
				config := &rest.Config{Host: server.URL, RateLimiter: limiter}
				report, err := Run(t.Context(), config, server.Client(), Request{Namespace: "clusters"})
				if err != nil {
					t.Fatal(err)
				}
				if last := fmt.Sprintf("Pool p%d:", pools-1); !strings.Contains(report.Text(), last) {
					t.Errorf("want %q in:\n%s", last, report.Text())
				}
				if limiter.waits != requests.Load() {
					t.Errorf("%d requests waited for the rate limiter %d times", requests.Load(), limiter.waits)
				}
				return requests.Load()
			}
			if one, fifty := requestsFor(1), requestsFor(50); fifty != one {
				t.Errorf("one pool takes %d requests, and fifty take %d", one, fifty)
			}
		})
	}
}

func TestWhichAnswersAreRemembered(t *testing.T) {
	for name, tt := range map[string]struct {
		code int
		// These fields are those of the second request. In the first, they are empty.
		query, accept, body string
		remembered          bool
	}{
		"a read":                  {code: http.StatusOK, remembered: true},
		"a review":                {code: http.StatusCreated, remembered: true},
		"a missing object":        {code: http.StatusNotFound, remembered: true},
		"a missing permission":    {code: http.StatusForbidden, remembered: true},
		"a refused login":         {code: http.StatusUnauthorized},
		"too many requests":       {code: http.StatusTooManyRequests},
		"an outage":               {code: http.StatusServiceUnavailable},
		"another selector":        {code: http.StatusOK, query: "?labelSelector=a"},
		"another representation":  {code: http.StatusOK, accept: "application/json;as=PartialObjectMetadataList"},
		"a review of other verbs": {code: http.StatusCreated, body: "delete"},
	} {
		t.Run(name, func(t *testing.T) {
			var requests atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(tt.code)
				fmt.Fprint(w, requests.Add(1))
			}))
			defer server.Close()
			transport := &answers{next: server.Client().Transport, known: map[string]answer{}}
			send := func(query, accept, body string) string {
				request := httptest.NewRequest(http.MethodPost, server.URL+query, strings.NewReader(body))
				request.Header.Set("Accept", accept)
				response, err := transport.RoundTrip(request)
				if err != nil {
					t.Fatal(err)
				}
				text, err := io.ReadAll(response.Body)
				if err != nil || response.StatusCode != tt.code {
					t.Fatalf("got status %d and error %v", response.StatusCode, err)
				}
				return string(text)
			}
			if first, second := send("", "", ""), send(tt.query, tt.accept, tt.body); (first == second) != tt.remembered {
				t.Errorf("got the answers %q and %q", first, second)
			}
		})
	}
}
