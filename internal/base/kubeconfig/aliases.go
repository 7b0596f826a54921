package kubeconfig

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// checkAliases limits the size after expansion. The YAML library limits only the number of nodes,
// so many aliases of one long string would exhaust the memory.
func checkAliases(raw []byte) error {
	if !bytes.Contains(raw, []byte("*")) {
		return nil
	}
	var document yaml.Node
	if yaml.Unmarshal(raw, &document) != nil {
		return errSyntax
	}
	size := 0
	for pending := []*yaml.Node{&document}; len(pending) > 0; {
		node := pending[len(pending)-1]
		pending = append(pending[:len(pending)-1], node.Content...)
		if node.Alias != nil {
			pending = append(pending, node.Alias)
		}
		if size += len(node.Value) + len(node.Content); size > MaxBytes {
			return fmt.Errorf("the kubeconfig's YAML aliases expand to more than %d bytes", MaxBytes)
		}
	}
	return nil
}
