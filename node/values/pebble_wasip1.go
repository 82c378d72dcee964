package values

import "errors"

// Supported reports whether this program can keep values on a disk: the engine is not made for
// WebAssembly.
const Supported = false

func openDisk(string, func(error)) (disk, error) {
	return nil, errors.New("this program can keep values in memory only")
}
