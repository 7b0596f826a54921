package capi

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"k8s.io/klog/v2/ktesting"
)

func TestATimeoutOfTheBoundedTransportLogsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := func(context.Context, string, string) (net.Conn, error) {
			client, _ := net.Pipe()
			return client, nil
		}
		transport := boundedTransport{&http.Transport{DialContext: hang}}
		client, err := rest.HTTPClientFor(&rest.Config{Transport: transport, BearerToken: "token", Timeout: nodeTimeout})
		if err != nil {
			t.Fatal(err)
		}
		logger := ktesting.NewLogger(t, ktesting.NewConfig(ktesting.BufferLogs(true)))
		request, err := http.NewRequestWithContext(klog.NewContext(t.Context(), logger), "GET", "http://cluster.test", nil)
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.Do(request)
		synctest.Wait()
		if log := logger.GetSink().(ktesting.Underlier).GetBuffer().String(); err == nil || log != "" {
			t.Errorf("got the error %v and the log %q, want a timeout and no log", err, log)
		}
	})
}
