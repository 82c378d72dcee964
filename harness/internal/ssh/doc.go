// Package ssh runs nodes on several machines, each of which has an agent.
//
// An agent runs its share of the nodes as a local or a Docker cluster: a site. An overlay joins the
// bridges of all sites, and the harness joins it through its connection to the first agent. So
// faults never touch a machine's own network, and no cut locks the harness out.
package ssh

// Kind is the name of this kind of cluster.
const Kind = "ssh"
