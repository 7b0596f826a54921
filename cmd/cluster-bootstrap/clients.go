package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/yamllimit"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/version"
)

// requestTimeout exceeds the API server's own limit of 34 seconds for a write, which slow webhooks can use up.
const requestTimeout = 40 * time.Second

func (o *options) loadClients() error {
	config, server, err := o.readKubeconfig(loopbackKubeconfig)
	if err == nil {
		// The certificate is verified against the kubeconfig's host name, which need not be localhost.
		config.Host, config.ServerName = "https://"+o.temporaryAPI, cmp.Or(config.ServerName, server.Hostname())
		o.Temporary, err = bootstrap.NewClient(config)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", loopbackKubeconfig, err)
	}
	if !o.TearDownEarly {
		return nil
	}
	// The installer's loopback kubeconfig names the temporary API server, and its other one the load balancer.
	for _, file := range []string{loopbackKubeconfig, endpointKubeconfig} {
		config, server, err := o.readKubeconfig(file)
		if errors.Is(err, fs.ErrNotExist) || err == nil && o.isTemporary(server) {
			continue
		}
		if err == nil {
			o.Endpoint, err = bootstrap.NewClient(config)
		}
		if err != nil {
			o.Endpoint = nil
			return o.tolerate(fmt.Errorf("%s: %w", file, err), "the manifests are completed before the tear-down")
		}
		break
	}
	return nil
}

func (o *options) isTemporary(server *url.URL) bool {
	host, port, _ := net.SplitHostPort(o.temporaryAPI)
	name := server.Hostname()
	return server.Port() == port && (name == host || name == "localhost" || net.ParseIP(name).IsLoopback())
}

// readKubeconfig never falls back to the environment or to a pod's service account.
func (o *options) readKubeconfig(file string) (*rest.Config, *url.URL, error) {
	path := filepath.Join(o.assetDir, file)
	text, _ := os.ReadFile(path) // LoadFromFile reports a file that cannot be read.
	err := yamllimit.Check(text)
	if err != nil {
		return nil, nil, err
	}
	loaded, err := clientcmd.LoadFromFile(path)
	if err == nil {
		err = clientcmd.ResolveLocalPaths(loaded)
	}
	if err != nil {
		return nil, nil, err
	}
	config, err := clientcmd.NewDefaultClientConfig(*loaded, &clientcmd.ConfigOverrides{}).ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, nil, errors.New("no cluster is selected; set current-context")
	} else if err != nil {
		return nil, nil, err
	}
	config.Timeout, config.UserAgent = requestTimeout, "cluster-bootstrap/"+version.String()
	config.WarningHandlerWithContext = o.warnings
	server, _, err := rest.DefaultServerUrlFor(config)
	return config, server, err
}
