// Package wasmnode embeds the WebAssembly build of the reference node, for the simulation. The file
// in this directory is empty, and `make build` replaces it with -overlay, so a plain `go build`
// leaves the program out.
package wasmnode

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the program
	"fmt"
	"io"
)

//go:embed node.wasm.gz
var packed []byte

// Program returns the program, or nil if this rift was built without it.
func Program() ([]byte, error) {
	if len(packed) == 0 {
		return nil, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("unpack the node program for the simulation: %w", err)
	}
	program, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("unpack the node program for the simulation: %w", err)
	}
	return program, nil
}
