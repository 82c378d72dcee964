package starter

import (
	"rift/internal/base/lists"
	"rift/internal/systemfile/builtin"
)

// client is a way to talk to a store.
type client struct {
	name  string
	doc   string
	lines string // for the system file
	from  string // the example that is copied; empty: no program is needed
	to    string // its path
	build string // command that makes the program; may be empty
	port  bool   // whether the protocol has a well-known port
}

var clients = []client{
	{name: "http", doc: "HTTP requests, defined in the system file", lines: `# These paths are guesses: change them to match your store.
http:
  read: GET /key/$KEY
  write: {put: /key/$KEY, body: $VALUE}
`},
	{name: grpcClient, doc: "gRPC calls, defined in the system file", lines: `# These calls are guesses: change them to match your store. Unless it has reflection, add proto: FILE.
grpc:
  read: {call: KV/Get, body: {key: $KEY}, value: .value}
  write: {call: KV/Put, body: {key: $KEY, value: $VALUE}}
`},
	{name: "python", doc: "a client template in Python", lines: "client: python3 client.py\n", from: "client.py", to: "client.py"},
	{
		name: "go", doc: "a client template in Go", lines: "client: ./client/client\n",
		from: "client.go", to: "client/main.go", build: "go build -o client/client client/main.go",
	},
	{name: "java", doc: "a client template in Java", lines: "client: java -cp . Client\n", from: "Client.java", to: "Client.java", build: "javac Client.java"},
	{name: "shell", doc: "a client template in shell, with curl", lines: "client: sh client.sh\n", from: "client.sh", to: "client.sh"},
	{name: "postgres", doc: "the PostgreSQL protocol", lines: "sql: postgres\n", port: true},
	{name: "mysql", doc: "the MySQL protocol", lines: "sql: mysql\n", port: true},
	{name: "redis", doc: "the Redis protocol", lines: "redis: {}\n", port: true},
	{name: "etcd", doc: "the etcd v3 protocol", lines: "etcd: {}\n", port: true},
	{name: ownOperations, doc: "the requests of an application, with your own checks", lines: `# These are guesses: change them to match your application.
operations:
  order: {post: /orders/$ID, args: {id: unique}}
checks:
  stored-once: {once: order, READ}
`},
}

// ownOperations is the client of an application.
const ownOperations = "operations"

// Clients returns the values of --client.
func Clients() []string {
	return lists.Map(clients, func(c client) string { return c.name })
}

// usualClient returns the client for a store that speaks no well-known protocol.
func (p Plan) usualClient() string {
	if p.Calls != "" {
		return grpcClient
	}
	return "http"
}

// Speak selects a client. For a well-known protocol, it also selects the default port.
func (p *Plan) Speak(client string) {
	p.Client = client
	if clientNamed(client).port {
		p.Port = 0
	}
}

func clientNamed(name string) client {
	return lists.First(clients, func(c client) bool { return c.name == name })
}

// source returns the client's template.
func (c client) source() (string, error) {
	b, err := builtin.Clients.ReadFile("clients/" + c.from)
	return string(b), err
}
