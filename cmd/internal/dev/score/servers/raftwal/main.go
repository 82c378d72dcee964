// Command raftwal serves a store on hashicorp/raft for Rift, with its log in raft-wal.
package main

import (
	"flag"

	wal "github.com/hashicorp/raft-wal"

	"rift/cmd/internal/dev/score/servers/internal/raftkv"
)

var segment = flag.Int("segment-kb", 64<<10, "the size of the log's segments, in KiB")

func main() {
	raftkv.Main(func(dir string) (raftkv.Log, error) { return wal.Open(dir, wal.WithSegmentSize(*segment<<10)) })
}
