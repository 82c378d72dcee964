package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"rift/harness/internal/ops"
)

// mode is the way in which a server runs.
type mode string

const (
	standalone mode = "standalone" // a primary or a replica
	sentinel   mode = "sentinel"
	cluster    mode = "cluster"
)

// status is what a server reports about itself.
type status struct {
	mode    mode
	follows string // host and port of the primary that a replica or a sentinel knows
	master  string // the name under which a sentinel knows it
	fields  map[string]string
}

// status asks a server about itself. One that does not have INFO, such as a proxy, is a primary.
func (d Driver) status(ctx context.Context, c *connection) (status, error) {
	text, err := textOf(c.call(ctx, "INFO"))
	if refusal, ok := errors.AsType[serverError](err); ok && (refusal.code() == "ERR" || refusal.code() == "NOPERM") && refusal != tooManyClients {
		return status{mode: standalone}, nil
	}
	if err != nil {
		return status{}, err
	}
	s := status{fields: parseFields(text, "\n", ":")}
	s.mode = mode(cmp.Or(s.fields["redis_mode"], s.fields["server_mode"], string(standalone)))
	switch {
	case s.mode == sentinel:
		s.master, s.follows, err = d.monitored(s.fields)
	case s.fields["role"] == "slave":
		s.follows = net.JoinHostPort(s.fields["master_host"], s.fields["master_port"])
	}
	return s, err
}

// monitored returns the name and the address of the primary that a sentinel monitors.
func (d Driver) monitored(fields map[string]string) (name, address string, err error) {
	var names []string
	for i := 0; fields["master"+strconv.Itoa(i)] != ""; i++ {
		m := parseFields(fields["master"+strconv.Itoa(i)], ",", "=")
		if m["name"] == d.Master || d.Master == "" && fields["sentinel_masters"] == "1" {
			return m["name"], m["address"], nil
		}
		names = append(names, m["name"])
	}
	if len(names) == 0 {
		return "", "", errors.New("the sentinel monitors no primary")
	}
	return "", "", ops.Misconfigured{Err: fmt.Errorf("the sentinel monitors %s", strings.Join(names, ", ")), Fix: "choose one with `redis: {master: NAME}`"}
}

// parseFields parses a list of names with values.
func parseFields(text, between, assign string) map[string]string {
	fields := make(map[string]string)
	for field := range strings.SplitSeq(text, between) {
		if name, value, ok := strings.Cut(strings.TrimSpace(field), assign); ok {
			fields[name] = value
		}
	}
	return fields
}
