//go:build linux && amd64

package kernel

import (
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"rift/harness/sim/internal/rootfs"
)

// nameServer is where every machine has a DNS server, as a container does.
var nameServer = netip.AddrPortFrom(netip.MustParseAddr(rootfs.NameServer), 53)

// answerDNS returns the response to a DNS query, or nil if it is not one. The server knows the
// IPv4 addresses of the machines, and nothing else.
func (w *World) answerDNS(query []byte) []byte {
	const timeToLive = 600 // seconds
	var m dnsmessage.Message
	if m.Unpack(query) != nil || m.Response || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response, m.Authoritative, m.RecursionAvailable, m.Additionals = true, true, true, nil
	switch ip, known := w.Resolve(strings.TrimSuffix(q.Name.String(), ".")); {
	case !known:
		m.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: timeToLive}
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: ip.As4()}}}
	}
	response, _ := m.Pack() // nil if it fails
	return response
}
