package kubeconfig

import (
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	endedName = "lease-has-ended"
	// endedDomain is reserved never to resolve.
	endedDomain = ".invalid"
	// maxEndedHost is how much of the message the server's name has.
	maxEndedHost = 240
)

var notInHostName = regexp.MustCompile(`[^A-Za-z0-9]+`)

// Ended returns a kubeconfig without credentials, with which every request fails and shows the message.
//
// It must load without an error, because many clients in a pod would otherwise use the pod's own cluster. So the
// message is the server's name, which clients print when they cannot resolve it. The scheme is http, because kubectl
// would ask for a password before it uses https without credentials. The name is also the proxy's, because a
// proxy from the environment would answer with an error of its own. Java's fabric8 requires the proxy's port.
func Ended(message string) []byte {
	host := strings.Trim(v1alpha1.Truncate(notInHostName.ReplaceAllString(message, "-"), maxEndedHost), "-")
	server := "http://" + host + endedDomain
	raw, _ := clientcmd.Write(api.Config{ // strings always encode
		Clusters:       map[string]*api.Cluster{message: {Server: server, ProxyURL: server + ":80"}},
		AuthInfos:      map[string]*api.AuthInfo{endedName: {}},
		Contexts:       map[string]*api.Context{endedName: {Cluster: message, AuthInfo: endedName, Namespace: metav1.NamespaceDefault}},
		CurrentContext: endedName,
	})
	return raw
}

// EndedMessage returns the message of a kubeconfig that Ended wrote. It is empty for any other.
func EndedMessage(raw []byte) string {
	config, err := load(raw)
	if err != nil || config.Contexts[endedName] == nil {
		return ""
	}
	return config.Contexts[endedName].Cluster
}
