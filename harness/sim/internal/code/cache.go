package code

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"os"
	"path/filepath"

	"rift/internal/base/atomicfile"
)

// cacheVersion must change whenever this package may read something else from the same file.
const cacheVersion = 5

// cached returns what read returns, and keeps that in a directory, which may be empty. what names
// the result, and sum identifies the content of the file that it describes.
func cached[T any](dir, what, sum string, read func() (T, error)) (v T, err error) {
	if dir == "" {
		return read()
	}
	path := filepath.Join(dir, fmt.Sprintf("%s-%d-%s", what, cacheVersion, sum))
	if b, err := os.ReadFile(path); err == nil && gob.NewDecoder(bytes.NewReader(b)).Decode(&v) == nil {
		return v, nil
	}
	if v, err = read(); err != nil {
		return v, err
	}
	var b bytes.Buffer
	if gob.NewEncoder(&b).Encode(v) == nil && os.MkdirAll(dir, 0o755) == nil {
		_ = atomicfile.WriteFile(path, b.Bytes(), 0o644) // or the next run reads the file again
	}
	return v, nil
}
