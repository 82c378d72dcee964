// Package httphost checks the Host header of HTTP requests, to stop DNS rebinding.
//
// A web site can point its own name at any address. A browser then lets the site's scripts read
// and write whatever is served there. Such requests still have the site's name as their Host, so a
// server is safe if it accepts only names that it knows, and IP addresses.
package httphost

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Name returns the name or IP address in a Host header or a HOST:PORT address, in lowercase and
// without a final dot.
func Name(host string) string {
	u := url.URL{Host: host}
	return strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
}

// IsLocal reports whether a Host header is localhost or a loopback address, with any port.
func IsLocal(host string) bool {
	name := Name(host)
	ip, err := netip.ParseAddr(name)
	return name == "localhost" || err == nil && ip.IsLoopback()
}

// IsKnown reports whether a Host header is localhost, an IP address or one of the names. Ports are
// ignored. It also accepts an empty header, which no browser sends.
func IsKnown(host string, names ...string) bool {
	name := Name(host)
	_, err := netip.ParseAddr(name)
	return host == "" || err == nil || IsLocal(host) || slices.ContainsFunc(names, func(known string) bool { return Name(known) == name })
}
