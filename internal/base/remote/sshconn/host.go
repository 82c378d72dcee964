package sshconn

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
)

// host is one entry of --hosts.
type host struct {
	name string     // a destination for ssh, or tls://HOST:PORT
	addr netip.Addr // at which the other machines reach it, if given
}

// tlsScheme begins the name of an agent that already listens on a port.
const tlsScheme = "tls://"

// namePattern matches no option of ssh.
var namePattern = regexp.MustCompile(`^\w[\w.@:/%\[\]+-]*$`)

func parseHost(text string) (h host, err error) {
	name, addr, given := strings.Cut(text, "=")
	if !namePattern.MatchString(name) {
		return h, fmt.Errorf("invalid host %q: must be [USER@]HOST, ssh://[USER@]HOST:PORT or tls://HOST:PORT", text)
	}
	if address, ok := strings.CutPrefix(name, tlsScheme); ok {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return h, fmt.Errorf("invalid host %q: must be tls://HOST:PORT", text)
		}
	}
	h.name = name
	if h.addr, _ = netip.ParseAddr(addr); given && !h.addr.Is4() {
		return h, fmt.Errorf("invalid host %q: must have an IPv4 address after =", text)
	}
	return h, nil
}

// Check returns an error if a list of hosts is empty or malformed, or has a host twice.
func Check(hosts []string) error {
	if len(hosts) == 0 {
		return errors.New("at least one machine is required, such as --hosts a,b,c")
	}
	seen := make(map[string]bool)
	for _, text := range hosts {
		h, err := parseHost(text)
		if err != nil {
			return err
		}
		if seen[h.name] {
			return fmt.Errorf("duplicate host %q: list each machine once; a machine can run several nodes", h.name)
		}
		seen[h.name] = true
	}
	return nil
}
