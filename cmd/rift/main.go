// Command rift tests whether a distributed store keeps its guarantees under faults. Run `rift help`
// for its subcommands.
package main

import (
	"rift/cmd/internal/program/wasmnode"
	"rift/cmd/riftcmd"
	"rift/internal/base/build"
	"rift/internal/search/trial/runner"
)

// version is set when a release is built: -ldflags "-X main.version=1.2.3".
var version = "dev"

func main() {
	build.Release = version
	runner.Embedded = wasmnode.Program
	riftcmd.Main()
}
