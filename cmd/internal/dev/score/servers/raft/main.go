// Command raft serves a store on hashicorp/raft for Rift, with its log in BoltDB.
package main

import (
	"path/filepath"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"rift/cmd/internal/dev/score/servers/internal/raftkv"
)

func main() {
	raftkv.Main(func(dir string) (raftkv.Log, error) { return raftboltdb.NewBoltStore(filepath.Join(dir, "raft.db")) })
}
