// Package usercache locates Rift's caches.
package usercache

import (
	"fmt"
	"os"
	"path/filepath"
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
