package x86

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"rift/internal/base/atomicfile"
)

// A Cache keeps the results of Scan, in memory and in a directory.
type Cache struct {
	Dir   string // may be empty
	known map[string]Program
}

// scanVersion must change whenever Scan may return something else.
const scanVersion = 3

// Scan is like the function, for the file at a path. A file that is not ELF has no sites.
func (c *Cache) Scan(path string) (Program, error) {
	f, err := os.Open(path)
	if err != nil {
		return Program{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Program{}, err
	}
	const header = 4096 // usually includes the build ID
	sum := sha256.New()
	fmt.Fprintln(sum, scanVersion, info.Size(), info.ModTime().UnixNano())
	if _, err := io.Copy(sum, io.NewSectionReader(f, 0, header)); err != nil {
		return Program{}, err
	}
	key := fmt.Sprintf("%.16x", sum.Sum(nil))
	p, ok := c.known[key]
	if ok {
		return p, nil
	}
	saved := filepath.Join(c.Dir, key)
	if b, err := os.ReadFile(saved); c.Dir == "" || err != nil || json.Unmarshal(b, &p) != nil {
		p, _ = Scan(f) // programs also map code that they have generated
		sum.Reset()
		if _, err := io.Copy(sum, f); err != nil {
			return p, err
		}
		p.Sum = fmt.Sprintf("%.6x", sum.Sum(nil))
		c.save(saved, p)
	}
	if c.known == nil {
		c.known = make(map[string]Program)
	}
	c.known[key] = p
	return p, nil
}

// save writes a result if it can. Otherwise the next run scans the file again.
func (c *Cache) save(path string, p Program) {
	if b, err := json.Marshal(p); err == nil && c.Dir != "" && os.MkdirAll(c.Dir, 0o755) == nil {
		_ = atomicfile.WriteFile(path, b, 0o644)
	}
}
