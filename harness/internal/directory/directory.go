// Package directory resolves the names and addresses that a store uses, for example in a redirect
// or for its leader, to nodes.
package directory

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"rift/harness/internal/host"
)

// Entry is a node and its aliases.
type Entry struct {
	host.Node
	Aliases []string
}

// Directory lists the nodes of a cluster, of all roles.
type Directory []Entry

// Find returns the node that ref names: by a name or an IP address, which may have a port or be
// part of a URL. It returns false if no node has the name, or several do.
func (d Directory) Find(ref string) (host.Node, bool) {
	address := hostOf(ref)
	ip, err := netip.ParseAddr(address)
	if err == nil {
		return d.only(func(e Entry) bool { return e.IP == ip.Unmap() })
	}
	short, _, _ := strings.Cut(address, ".") // a name server may add its domain
	for _, name := range []string{address, short} {
		if n, ok := d.only(func(e Entry) bool { return e.Name == name || slices.Contains(e.Aliases, name) }); ok {
			return n, true
		}
	}
	return host.Node{}, false
}

// Name returns the name of the node that ref names, or ref itself if there is none.
func (d Directory) Name(ref string) string {
	if n, ok := d.Find(ref); ok {
		return n.Name
	}
	return ref
}

func (d Directory) only(match func(Entry) bool) (host.Node, bool) {
	i := slices.IndexFunc(d, match)
	if i < 0 || slices.ContainsFunc(d[i+1:], match) {
		return host.Node{}, false
	}
	return d[i].Node, true
}

// hostOf returns the host of a reference such as http://user@host:80/path.
func hostOf(ref string) string {
	if _, rest, ok := strings.Cut(ref, "://"); ok {
		ref, _, _ = strings.Cut(rest, "/")
	}
	ref = ref[strings.LastIndexByte(ref, '@')+1:]
	if name, _, err := net.SplitHostPort(ref); err == nil {
		return name
	}
	return ref
}
