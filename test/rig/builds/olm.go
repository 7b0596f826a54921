package builds

import "path"

const (
	// OLMModule has the programs and the chart of the Operator Lifecycle Manager.
	OLMModule      = "github.com/operator-framework/operator-lifecycle-manager"
	registryModule = "github.com/operator-framework/operator-registry"
	// OPMVersion is the version of operator-registry that third_party/olm pins; a test keeps the two equal.
	OPMVersion = "v1.73.0"

	operatorSDKModule = "github.com/operator-framework/operator-sdk"
	// OperatorSDKVersion is the version that third_party/operatorsdk pins; a test keeps the two equal.
	OperatorSDKVersion = "v1.42.0"
)

// The programs of OLM's image, and those of opm's.
var (
	OLM             = olm(OLMModule + "/cmd/olm")
	CatalogOperator = olm(OLMModule + "/cmd/catalog")
	PackageServer   = olm(OLMModule + "/cmd/package-server")
	CopyBundle      = olm(OLMModule + "/util/cpb")
	OPM             = olm(registryModule + "/cmd/opm")
	HealthProbe     = olm("github.com/grpc-ecosystem/grpc-health-probe")
)

// OperatorSDK has a module of its own, because it needs older Kubernetes libraries than OLM.
var OperatorSDK = Program{
	Name: "operator-sdk", Module: "third_party/operatorsdk", Package: operatorSDKModule + "/cmd/operator-sdk",
	Flags: OLM.Flags,
}

// olm sets upstream's tag that replaces gpgme, which is C.
func olm(pkg string) Program {
	return Program{Name: path.Base(pkg), Module: "third_party/olm", Package: pkg, Flags: []string{"-tags=containers_image_openpgp", "-ldflags=-s -w"}}
}
