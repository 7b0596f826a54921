package downloads

import (
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"

	"opdev.io/guestcluster/test/rig/hosts"
)

// Handler serves the release files below root, and pulls from the plain HTTP registry at the given address.
func Handler(root, registry string) http.Handler {
	files := http.FileServer(http.Dir(root))
	intact, corrupt := "/"+path.Base(hosts.MirrorURL), "/"+path.Base(hosts.CorruptMirrorURL)
	mux := http.NewServeMux()
	mux.Handle("GET /v2/", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registry}))
	mux.Handle("GET "+intact+"/", http.StripPrefix(intact, files))
	mux.Handle("GET "+corrupt+"/", http.StripPrefix(corrupt, files))
	mux.HandleFunc("GET "+corrupt+"/dl.k8s.io/release/{version}/bin/linux/amd64/kubeadm", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "This file does not match its checksum.\n")
	})
	return mux
}
