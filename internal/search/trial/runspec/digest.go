package runspec

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"sync"
	"time"
)

// digests has a knownDigest for each large file, by its size and time, which all links to it share.
// A search runs the same programs many times.
var digests sync.Map

type knownDigest struct {
	of  os.FileInfo
	sum string
}

func (d knownDigest) matches(info os.FileInfo) bool {
	return os.SameFile(d.of, info) && d.of.Size() == info.Size() && d.of.ModTime().Equal(info.ModTime())
}

// digestOf returns the SHA-256 of a file, in hex.
func digestOf(path string) (string, error) {
	const large, settled = 1 << 20, 2 * time.Second // a later change then has another time
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	key := [2]int64{info.Size(), info.ModTime().UnixNano()}
	if known, ok := digests.Load(key); ok && known.(knownDigest).matches(info) {
		return known.(knownDigest).sum, nil
	}
	keep := info.Size() >= large && time.Since(info.ModTime()) > settled
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return "", err
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	if keep {
		digests.Store(key, knownDigest{info, sum})
	}
	return sum, nil
}
