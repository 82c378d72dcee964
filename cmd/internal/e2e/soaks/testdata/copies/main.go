// Copies is a rift that also has each workload and kind of fault under a name that begins with my-.
package main

import (
	"slices"

	"rift/cmd/riftcmd"
	"rift/nemesis"
	"rift/workloads"
)

func main() {
	var all []riftcmd.Addition
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds) {
		k.Name = "my-" + k.Name
		all = append(all, riftcmd.Fault(k))
	}
	for _, w := range workloads.All {
		w.Name = "my-" + w.Name
		all = append(all, riftcmd.Workload(w))
	}
	riftcmd.Main(all...)
}
