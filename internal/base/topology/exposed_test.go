package topology

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOpenToAll(t *testing.T) {
	for name, tt := range map[string]struct {
		exposure            v1alpha1.ExposureType
		apps                v1alpha1.AppsRoutes
		ranges, added, want string
	}{
		"a cluster IP":             {exposure: "ClusterIP", added: "0.0.0.0/0"},
		"a node port":              {exposure: "NodePort", want: "a node port admits every address"},
		"a Route":                  {exposure: "Route", added: "10.0.0.0/8", want: "exposure Route admits every address"},
		"a load balancer":          {exposure: "LoadBalancer", want: "exposure LoadBalancer admits every address"},
		"the console":              {exposure: "Route", apps: "Console", want: "and the console"},
		"the console with ranges":  {exposure: "Route", apps: "All", ranges: "192.0.2.7"},
		"private networks":         {exposure: "LoadBalancer", ranges: "10.0.0.0/8 172.16.0.0/12 fc00::/7 fd00::/8 240.0.0.0/4"},
		"a company's networks":     {exposure: "Route", ranges: "198.51.100.0/24 2001:db8::/32"},
		"every address":            {exposure: "Route", ranges: "192.0.2.7 0.0.0.0/0", want: "has 0.0.0.0/0"},
		"the same, from a private": {exposure: "LoadBalancer", ranges: "10.1.2.3/0", want: "has 10.1.2.3/0"},
		"the same in halves":       {exposure: "Route", ranges: "128.0.0.0/1 0.0.0.0/1", want: "has 128.0.0.0/1"},
		"every IPv6 address":       {exposure: "Route", ranges: "10.0.0.0/8 ::/0", want: "has ::/0"},
		"all public IPv6":          {exposure: "Route", ranges: "2000::/3", want: "has 2000::/3"},
		"the controller opens it":  {exposure: "Route", ranges: "192.0.2.7", added: "0.0.0.0/0", want: "route-source-ranges add 0.0.0.0/0"},
	} {
		template := &v1alpha1.ClusterTemplate{AppsRoutes: tt.apps, AllowedSourceRanges: strings.Fields(tt.ranges)}
		if got := OpenToAll(tt.exposure, template, strings.Fields(tt.added)); (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
