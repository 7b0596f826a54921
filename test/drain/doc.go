// Package drain follows docs/operate/drain.md on a management cluster of three nodes, which real kind creates.
package drain
