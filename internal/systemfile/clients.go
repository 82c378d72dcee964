package systemfile

import (
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	clientFields = []field[Client]{
		has("client", program, func(c *Client, v []string) { c.Command = v }, "a program in any language that is the client, such as python3 client.py"),
		has("http", mapping("requests by their functions", oneOf(append(functions(), "create")...), request), setHTTP, "the requests of a store that speaks HTTP, for each function"),
		has("sql", either(
			scalar("postgres or mysql", protocol.schema, func(s string) (*SQL, bool) { return &SQL{Protocol: s}, slices.Contains(protocols, s) }),
			pointer(object("how clients log in", sqlFields))), func(c *Client, v *SQL) { c.SQL = v }, "clients that speak PostgreSQL's or MySQL's protocol"),
		has("redis", optional(object("{}, or how clients log in", redisFields)), func(c *Client, v *Redis) { c.Redis = v }, "clients that speak Redis' protocol, to a server, replicas, sentinels or a cluster"),
		has("etcd", optional(object("{} or {stale: true}", []field[Etcd]{
			has("stale", truth, func(e *Etcd, v bool) { e.Stale = v }, "whether reads may be stale"),
		})), func(c *Client, v *Etcd) { c.Etcd = v }, "clients that speak the protocol of etcd 3"),
		has("functions", list(function, "a list of functions"), func(c *Client, v []string) { c.Functions = v }, "what the program of client can do; default: read and write"),
		has("fail", list(pattern, "a list of regular expressions"), func(c *Client, v []string) { c.Fail = v }, "errors after which an operation certainly had no effect"),
		has("tls", either(
			scalar("true or false", truth.schema, plainTLS),
			pointer(object("certificates", tlsFields))), func(c *Client, v *TLS) { c.TLS = v }, "whether the clients of http, sql and redis use TLS; default: false"),
	}

	redisFields = []field[Redis]{
		has("user", text, func(r *Redis, v string) { r.User = v }, "the user; default: the server's default user"),
		has("password", text, func(r *Redis, v string) { r.Password = v }, "the password; default: none"),
		has("master", text, func(r *Redis, v string) { r.Master = v }, "the name under which sentinels know the primary; default: the only one that they monitor"),
		has("stale", truth, func(r *Redis, v bool) { r.Stale = v }, "whether replicas serve the reads of their clients; default: all requests go to the primary"),
	}
	tlsFields = []field[TLS]{
		has("ca", pemFile, func(t *TLS, v string) { t.CA = v }, "the authority that must have signed the nodes' certificates; default: any certificate is accepted"),
		has("server-name", text, func(t *TLS, v string) { t.ServerName = v }, "the name that clients request, and with ca also check; default: none"),
		has("cert", pemFile, func(t *TLS, v string) { t.Cert = v }, "the clients' certificate; default: none"),
		has("key", pemFile, func(t *TLS, v string) { t.Key = v }, "its private key"),
	}

	protocols = []string{"postgres", "mysql"}
	protocol  = oneOf(protocols...)
	// isolations are the levels that sql can ask for
	isolations = []string{"read-committed", "repeatable-read", "serializable"}
	sqlFields  = []field[SQL]{
		has("protocol", protocol, func(s *SQL, v string) { s.Protocol = v }, "postgres or mysql"),
		has("user", text, func(s *SQL, v string) { s.User = v }, "the user; default: postgres, or root"),
		has("password", text, func(s *SQL, v string) { s.Password = v }, "the password; default: none"),
		has("database", text, func(s *SQL, v string) { s.Database = v }, "the database; default: postgres, or rift, which is made"),
		has("isolation", oneOf(isolations...), func(s *SQL, v string) { s.Isolation = v }, "the isolation level of transactions; default: the server's"),
		has("session", texts, func(s *SQL, v []string) { s.Session = v }, "statements with which each connection begins"),
		has("route", oneOf("leader"), func(s *SQL, v string) { s.Route = v }, "leader: clients of a PostgreSQL replica go to the node that it follows; default: they stay"),
	}

	statuses      = list(number(100, 599), "a list of HTTP statuses")
	request       = either(shortRequest, object("a request, such as {put: /key/$KEY, body: $VALUE}", requestFields))
	requestFields = append(methodFields(), []field[Request]{
		has("body", anyText, func(q *Request, v string) { q.Body = v }, "the body"),
		has("headers", mapping("headers by their names", text, anyText), func(q *Request, v []named[string]) { q.Headers = toMap(v) }, "headers"),
		has("ok", statuses, func(q *Request, v []int) { q.OK = v }, "statuses of success; default: 200 to 299"),
		has("fail", responses, func(q *Request, v responseSet) { q.Fail, q.FailText = v.statuses, v.patterns }, "errors after which the operation certainly had no effect"),
		has("missing", responses, func(q *Request, v responseSet) { q.Missing, q.MissingText = v.statuses, v.patterns }, "errors of a read whose key does not exist; default: 404, and errors such as \"key not found\""),
		has("mismatch", responses, func(q *Request, v responseSet) { q.Mismatch, q.MismatchText = v.statuses, v.patterns }, "errors of a cas whose comparison did not hold; default: 412"),
		has("error", list(text, "a list of places, such as .error"), func(q *Request, v []string) { q.Error = v }, "where a response with a status of success may have an error; default: in any member called error, errors, err or exception"),
		has("value", text, func(q *Request, v string) { q.Value = v }, "where the value is in a JSON response, such as .kvs[0].value; default: the response is the value"),
		has("success", text, func(q *Request, v string) { q.Success = v }, "what stands at value if a write or a cas took effect; default: true, or a number above 0"),
		has("encoding", oneOf("base64"), func(q *Request, v string) { q.Encoding = v }, "how the value is encoded in the answer; default: not at all"),
		has("version", text, func(q *Request, v string) { q.Version = v }, "where the answer to a read has the value's version, for $VERSION in a cas: a place such as .version, or a header such as ETag"),
		has("follow", truth, func(q *Request, v bool) { q.Follow = v }, "whether redirects to other nodes are followed"),
	}...)

	methods = []string{"get", "put", "post", "delete", "patch"}
	urlPath = matching("a path that begins with /", `/\S*`)
)

// methodFields returns a field for each method, whose value is the path.
func methodFields() (all []field[Request]) {
	for _, m := range methods {
		all = append(all, has(m, urlPath, func(q *Request, v string) {
			q.Method, q.Path = strings.ToUpper(m), v
		}, "the path of a "+strings.ToUpper(m)+" request"))
	}
	return all
}

// shortRequest is a method and a path.
var shortRequest = scalar("a method and a path, such as GET /key/$KEY", map[string]any{"type": "string", "pattern": `^[A-Z]+ +/\S*$`},
	func(s string) (Request, bool) {
		words := strings.Fields(s)
		if len(words) != 2 || !strings.HasPrefix(words[1], "/") {
			return Request{}, false
		}
		return Request{Method: words[0], Path: words[1]}, slices.Contains(methods, strings.ToLower(words[0])) && words[0] == strings.ToUpper(words[0])
	})

// program is a program with its arguments. In a text, spaces separate them; if it has more of a
// shell's syntax, sh runs it.
var program = value[[]string]{
	"a program and its arguments", texts.schema,
	func(r *reader, field string, n *yaml.Node) []string {
		c := command.read(r, field, n)
		if c.Script == "" {
			return c.Args
		}
		if strings.ContainsAny(c.Script, "\"'\\$`&|;<>(){}*?~#=\n") {
			return []string{"sh", "-c", c.Script}
		}
		return strings.Fields(c.Script)
	},
}

// pointer makes a pointer of a value.
func pointer[T any](of value[T]) value[*T] {
	return value[*T]{of.what, of.schema, func(r *reader, field string, n *yaml.Node) *T {
		v := of.read(r, field, n)
		return &v
	}}
}

// optional is a value that may be left out: the name of the field is enough.
func optional[T any](of value[T]) value[*T] {
	full := pointer(of)
	schema := map[string]any{"anyOf": []any{of.schema, map[string]any{"type": "null"}}}
	return value[*T]{of.what, schema, func(r *reader, field string, n *yaml.Node) *T {
		if target(n).ShortTag() == "!!null" {
			return new(T)
		}
		return full.read(r, field, n)
	}}
}

func setHTTP(c *Client, all []named[Request]) {
	c.HTTP = make(map[string]Request)
	for _, n := range all {
		c.HTTP[n.name] = n.value
		if n.name != "create" { // it is a part of cas
			c.Functions = append(c.Functions, n.name)
		}
	}
}

// responseSet names HTTP responses by their statuses, and by patterns for their bodies.
type responseSet struct {
	statuses []int
	patterns []string
}

// responses is a list in which numbers are statuses, and other strings are patterns.
var responses = func() value[responseSet] {
	status := number(100, 599)
	one := value[responseSet]{
		schema: map[string]any{"anyOf": []any{status.schema, pattern.schema}},
		read: func(r *reader, field string, n *yaml.Node) responseSet {
			if _, err := strconv.Atoi(target(n).Value); err == nil {
				return responseSet{statuses: []int{status.read(r, field, n)}}
			}
			return responseSet{patterns: []string{pattern.read(r, field, n)}}
		},
	}
	all := list(one, "a list of HTTP statuses and regular expressions")
	return value[responseSet]{all.what, all.schema, func(r *reader, field string, n *yaml.Node) (set responseSet) {
		for _, s := range all.read(r, field, n) {
			set.statuses, set.patterns = append(set.statuses, s.statuses...), append(set.patterns, s.patterns...)
		}
		return set
	}}
}()

func plainTLS(s string) (*TLS, bool) {
	if s == "true" {
		return new(TLS), true
	}
	return nil, s == "false"
}

// pemFile is the path of a PEM file. Its value is the file's content.
var pemFile = value[string]{"the path of a PEM file", text.schema, func(r *reader, field string, n *yaml.Node) string {
	path := r.findFile(field, text.read(r, field, n))
	if r.unusable[field] {
		return ""
	}
	content, err := readText(path)
	if block, _ := pem.Decode(content); err == nil && block == nil {
		err = fmt.Errorf("%s is not in PEM format", path)
	}
	if err != nil {
		r.wrong(n.Line, field, "%v", err)
	}
	return string(content)
}}
