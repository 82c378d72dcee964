// Package usercache locates Rift's caches.
package usercache

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Dir returns the directory of the cache with a name, which may not exist yet. For a user without a
// home directory, it is among the temporary files.
func Dir(name string) string {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = filepath.Join(os.TempDir(), fmt.Sprint("rift-", os.Geteuid()))
	}
	return filepath.Join(cache, "rift", name)
}

// life is how long an entry of a cache is kept after its last use.
const life = 14 * 24 * time.Hour

// RemoveUnused removes the entries of a cache that have not been modified for two weeks, as far as
// it can.
func RemoveUnused(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > life {
			_ = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
}
