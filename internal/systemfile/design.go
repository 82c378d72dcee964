package systemfile

import (
	"fmt"
	"regexp"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// designFields describe how a system replicates its data.
var designFields = []yamlconf.Field[history.Design]{
	yamlconf.NewField("failover", yamlconf.Bool, func(d *history.Design, v bool) { d.FixedPrimary = !v },
		"whether the other nodes take over from a lost leader by themselves; false describes a fixed primary with backups; default: true"),
	yamlconf.NewField("witnesses", yamlconf.List("a list of nodes or roles, such as [n3]", yamlconf.String),
		func(d *history.Design, v []string) { d.Witnesses = v },
		"the nodes that vote, but hold no data; they get faults, but no requests from clients"),
	yamlconf.NewField("majority-serves", yamlconf.Bool, setQuorum,
		"whether any majority of the nodes must serve clients while the others are down; "+
			"default: false with witnesses or a fixed primary; otherwise a majority that does not serve is only a suspicion"),
}

func setQuorum(d *history.Design, majority bool) {
	if d.Quorum = history.OtherQuorum; majority {
		d.Quorum = history.AnyMajority
	}
}

var nodeName = regexp.MustCompile(`^n[0-9]+$`)

// design checks the fields of the system's design against its nodes.
func (r *reader) design(f *File) {
	d := &f.Design
	if d.Quorum == history.AnyMajority && d.FixedPrimary {
		r.Errorf("majority-serves", "conflicts with %s: a majority cannot serve without a fixed primary", history.FixedPrimaryLine)
	}
	if d.Quorum == history.AnyMajority && !r.Has("recovery") {
		r.ErrorAt(r.Line("majority-serves"), "recovery", missingRecovery)
	}
	if len(d.Witnesses) == 0 || r.Failed("witnesses") {
		return
	}
	var test history.Test
	var nodes []string
	for _, role := range f.Roles {
		for range role.Nodes {
			test.Roles, nodes = append(test.Roles, role.Name), append(nodes, fmt.Sprint("n", len(nodes)+1))
		}
	}
	for i, name := range d.Witnesses {
		switch {
		case slices.Contains(nodes, name):
		case nodeName.MatchString(name) || len(f.Roles) == 1 && f.Roles[0].Name == "":
			r.NotOneOf("witnesses", name, nodes)
		default:
			d.Witnesses[i] = r.roleName(f, "witnesses", name)
		}
	}
	test.Design = *d
	serving := lists.Filter(nodes, func(node string) bool { return test.Role(node) == f.Clients && !test.IsWitness(node) })
	if len(serving) == 0 && !r.Failed("witnesses") {
		r.Errorf("witnesses", "must leave at least one node that clients connect to")
	}
}
