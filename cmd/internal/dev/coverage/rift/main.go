// Command rift is Rift for `make coverage`, which builds it with -cover. It contains the reference
// node and its Go client. Go writes the counters only when a process exits, and most nodes are
// killed, so this one also saves them regularly. A killed process loses only what it first reached
// since then.
package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime/coverage"
	"strings"
	"time"

	"rift/cmd/riftcmd"
)

const saveInterval = 500 * time.Millisecond

func main() {
	if dir := os.Getenv("GOCOVERDIR"); dir != "" { // helper processes have none
		go keepSaving(dir)
	}
	riftcmd.Main()
}

func keepSaving(dir string) {
	// The runtime has written this file, whose name ends in the program's hash.
	meta, _ := filepath.Glob(filepath.Join(dir, "covmeta.*"))
	if len(meta) != 1 {
		fmt.Fprintln(os.Stderr, "rift: GOCOVERDIR must name a directory for this build's counters alone; use `make coverage`")
		os.Exit(1)
	}
	name := fmt.Sprintf("%s.%d.%d", strings.Replace(filepath.Base(meta[0]), "covmeta", "covcounters", 1), os.Getpid(), time.Now().UnixNano())
	for range time.Tick(saveInterval) {
		_ = save(dir, name) // under a fault, it may fail; the next one makes up for it
	}
}

// save replaces a file with the current counters, atomically.
func save(dir, name string) error {
	var counters bytes.Buffer
	if err := coverage.WriteCounters(&counters); err != nil {
		return err
	}
	partial := filepath.Join(dir, "partial"+strings.TrimPrefix(name, "covcounters"))
	if err := os.WriteFile(partial, counters.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(partial, filepath.Join(dir, name))
}
