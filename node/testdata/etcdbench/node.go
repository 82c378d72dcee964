package main

import "os/exec"

// nodeKind is the reference node as it comes.
var nodeKind = kind{
	name: "node",
	command: func(o options, dir string, i int, clients, peers []string) *exec.Cmd {
		args := []string{"-id", []string{"n1", "n2", "n3"}[i], "-haddr", clients[i], "-raddr", peers[i], "-log-level", "warn"}
		if i > 0 {
			args = append(args, "-join", clients[0])
		}
		return exec.Command(o.node, append(args, dir)...)
	},
	found: func(o options, client string) *exec.Cmd { return exec.Command(o.node, "init", client) },
}
