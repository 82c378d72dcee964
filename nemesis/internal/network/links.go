package network

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
	"rift/nemesis/netfilter"
)

// link is one direction between two nodes: from, to.
type link = [2]string

// argLinks is the argument of the target links: "n1>n2 n2>n1". The default is random links.
const argLinks = "links"

// parseLinks reads what argument links of a kind gives: "n1>n2 n2>n1", each link once.
func parseLinks(kind, given string) ([]link, error) {
	var links []link
	for _, word := range strings.Fields(given) {
		from, to, ok := strings.Cut(word, ">")
		l := link{from, to}
		if !ok || from == "" || to == "" || from == to || slices.Contains(links, l) {
			return nil, fmt.Errorf("invalid %s argument links %q: must be distinct links such as n1>n2, separated by spaces", kind, word)
		}
		links = append(links, l)
	}
	if len(links) == 0 {
		return nil, fmt.Errorf("invalid %s argument links %q: must have at least one link such as n1>n2", kind, given)
	}
	return links, nil
}

// knownNodes returns an error if a link names a node that does not exist.
func knownNodes(kind string, links []link, nodes []string) error {
	for _, l := range links {
		for _, node := range l {
			if node != fault.Clients && !slices.Contains(nodes, node) {
				return fault.UnknownError{Field: "node in " + kind + " links", Given: node, Allowed: nodes}
			}
		}
	}
	return nil
}

// CheckLinks returns an error if a planned fault names a link to a node that does not exist.
func CheckLinks(p history.PlannedFault, nodes []string) error {
	given, ok := p.Args[argLinks]
	if !ok {
		return nil
	}
	links, err := parseLinks(p.Kind, given)
	if err != nil {
		return err
	}
	return knownNodes(p.Kind, links, nodes)
}

// OnLinks returns the planned fault, retargeted at the given links.
func OnLinks(p history.PlannedFault, links [][2]string) history.PlannedFault {
	words := lists.Map(links, func(l [2]string) string { return l[0] + ">" + l[1] })
	p.Target, p.Args = Links, maps.Clone(p.Args)
	if p.Args == nil {
		p.Args = make(map[string]string)
	}
	for _, name := range append([]string{argDirection}, clientArgs...) { // the links have it
		delete(p.Args, name)
	}
	p.Args[argLinks] = strings.Join(words, " ")
	return p
}

// needsLinks is the Fits of all kinds of this package.
func needsLinks(s fault.Setting) error {
	if s.Planned.Target == fault.Clients || s.Planned.Args[argMode] == oneMessage {
		return nil
	}
	why := "the fault acts on links between nodes"
	switch s.Planned.Kind {
	case "partition", "delay", "loss", holdTraffic, closeConnections:
		why += "; to target client links instead, use " + s.Planned.Kind + ":clients"
	}
	return fault.NeedsLinks(why)(s)
}

func compareLinks(a, b link) int {
	return slices.Compare(a[:], b[:])
}

// linksBetween are all links between two groups of nodes, both ways.
func linksBetween(some, others []string) []link {
	var links []link
	for _, a := range some {
		for _, b := range others {
			links = append(links, link{a, b}, link{b, a})
		}
	}
	return links
}

// pairs are the links between all nodes, one way each: a connect takes both ways.
func pairs(nodes []string) []link {
	var links []link
	for i, a := range nodes {
		for _, b := range nodes[i+1:] {
			links = append(links, link{a, b})
		}
	}
	return links
}

// linksTo are those of the links that end at a node.
func linksTo(node string, links []link) []link {
	return slices.DeleteFunc(slices.Clone(links), func(l link) bool { return l[1] != node })
}

// running are the links whose nodes both run.
func running(c fault.Cluster, links []link) []link {
	var both []link
	for _, l := range links {
		_, from := c.Host(l[0])
		_, to := c.Host(l[1])
		if from && to {
			both = append(both, l)
		}
	}
	return both
}

// uncut are the links whose nodes run and that no partition cuts.
func uncut(c fault.Cluster, links []link) ([]link, error) {
	cut, err := reach.Blocked(c)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(running(c, links), func(l link) bool { return cut[reach.Address(c, l)] }), nil
}

func addresses(c fault.Cluster, links []link) []netfilter.Link {
	return lists.Map(links, func(l link) netfilter.Link { return reach.Address(c, l) })
}
