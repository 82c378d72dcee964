package systemfile

import (
	"slices"

	"rift/internal/base/lists"
)

// A Protocol is a way in which clients talk to the nodes. To add one, give it a field in
// clientFields, an entry in [Protocols], and a driver in package custom.
type Protocol struct {
	Field string // that selects it
	// Name is that of a well-known protocol, whose client can ask a node for the leader.
	Name  string
	Ports Ports // by default
	// Whether it can use TLS, run the queries of steps and operations, and be limited to functions.
	TLS, Queries, Functions bool
	// AllMayLead means that a node's view shows only that it accepts writes, not who leads.
	AllMayLead bool
	// IgnoresFail means that its driver leaves the field fail to its caller.
	IgnoresFail bool

	selected func(Client) bool
	password func(Client) string // may be nil
}

// Protocols lists them all.
var Protocols = []Protocol{
	{Field: "client", Functions: true, selected: func(c Client) bool { return len(c.Command) > 0 }},
	{Field: "http", TLS: true, selected: func(c Client) bool { return c.HTTP != nil && !c.GRPC }},
	{Field: "grpc", TLS: true, selected: func(c Client) bool { return c.GRPC }},
	sqlProtocol("postgres", 5432),
	sqlProtocol("mysql", 3306),
	{
		Field: "redis", Name: "redis", Ports: Ports{6379, 6379}, TLS: true, Queries: true, Functions: true, AllMayLead: true, IgnoresFail: true,
		selected: func(c Client) bool { return c.Redis != nil }, password: func(c Client) string { return c.Redis.Password },
	},
	{Field: "etcd", Name: "etcd", Ports: Ports{2379, 2380}, Functions: true, IgnoresFail: true, selected: func(c Client) bool { return c.Etcd != nil }},
}

func sqlProtocol(name string, port uint16) Protocol {
	return Protocol{
		Field: "sql", Name: name, Ports: Ports{port, port}, TLS: true, Queries: true, AllMayLead: true,
		selected: func(c Client) bool { return c.SQL != nil && (c.SQL.Protocol == "mysql") == (name == "mysql") },
		password: func(c Client) string { return c.SQL.Password },
	}
}

// Protocol returns the client's protocol, or the zero value if it has none.
func (c Client) Protocol() Protocol {
	return lists.First(Protocols, func(p Protocol) bool { return p.selected(c) })
}

// fieldsWhere returns the fields that select some protocols.
func fieldsWhere(matches func(Protocol) bool) []string {
	return slices.Compact(lists.Map(lists.Filter(Protocols, matches), func(p Protocol) string { return p.Field }))
}

// drivers are the fields that say how clients talk to the system.
var drivers = fieldsWhere(func(Protocol) bool { return true })
