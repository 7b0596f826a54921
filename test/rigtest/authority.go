package rigtest

import (
	"os"
	"path/filepath"
)

// Authority is the certificate of the CA that signs those of the mirror. The simulated CDI does not trust it by itself.
func (r *Rig) Authority() ([]byte, error) {
	return os.ReadFile(filepath.Join(r.state, "pki", "ca.crt"))
}
