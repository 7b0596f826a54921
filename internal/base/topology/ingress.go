package topology

// Keys of a crc instance's identity Secret: a certificate for the guest's Routes,
// signed by the serving CA. Identities created by earlier releases lack them.
const (
	IngressCertKey = "ingress.crt"
	IngressKeyKey  = "ingress.key"
)

// CRCAppsDomain is the ingress domain of every CRC bundle.
const CRCAppsDomain = "apps-crc.testing"
