package systemfile

import (
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/yamlconf"
)

// The tables in this file define the format. They drive the reader, and also generate the JSON
// schema and the manual's tables.

// A document is a system file as it was written, before defaults. In a file without roles, the
// fields of the only role are at the top level.
type document struct {
	File
	role    Role
	compose string
	command Command
}

var (
	documentType = yamlconf.Object("a mapping of fields, such as program: ./kv", systemFields)
	systemFields = slices.Concat(
		yamlconf.Embed(roleFields, func(d *document) *Role { return &d.role }),
		yamlconf.Embed(clientFields, func(d *document) *Client { return &d.Client }),
		fileFields,
	)
)

var fileFields = slices.Concat(generalFields, yamlconf.Embed(designFields, func(d *document) *history.Design { return &d.Design }))

var generalFields = []yamlconf.Field[document]{
	yamlconf.NewField("name", systemName, func(d *document, v string) { d.Name = v },
		"the system's name; default: the file name without its extension"),
	yamlconf.NewField("doc", yamlconf.String, func(d *document, v string) { d.Doc = v },
		"a short description for rift list"),
	yamlconf.NewField("command", command, func(d *document, v Command) { d.command = v },
		"a command to test in this file's directory, as after --; the file then has no nodes or clients"),
	yamlconf.NewField("check", yamlconf.String, func(d *document, v string) { d.Check = v },
		"with command, a script that must succeed after any crash of it, as with --check"),
	yamlconf.NewField("compose", yamlconf.String, func(d *document, v string) { d.compose = v },
		"a Docker Compose file whose services become the roles"),
	yamlconf.NewField("kubernetes", yamlconf.Object("manifests or a chart, and pod labels", kubernetesFields),
		func(d *document, v Kubernetes) { d.Kubernetes = &v },
		"what to install on Kubernetes, instead of the fields that say what a node runs"),
	yamlconf.NewField("roles", yamlconf.Map("a mapping from names to roles", roleName, yamlconf.Object("a mapping of node fields", slices.Concat(roleFields, storeFields, serviceFields))),
		setRoles,
		"several kinds of node, in the order in which they start"),
	yamlconf.NewField("clients", yamlconf.String, func(d *document, v string) { d.Clients = v },
		"the role that clients connect to; default: the last one that is not among the witnesses"),
	yamlconf.NewField("max-nodes", nodeCount, func(d *document, v int) { d.MaxNodes = v },
		"the limit for --nodes, such as 1 for a server that does not form a cluster; the S3 service does not count; default: 9"),
	yamlconf.NewField("options", yamlconf.Map("a mapping from names to options", optionName, option), setOptions,
		"settings for --set; each becomes a variable with its name in uppercase"),
	yamlconf.NewField("init", command, func(d *document, v Command) { d.Init = v },
		"the command that forms the cluster, such as cockroach init; "+
			"it runs on the first node that clients connect to, and is retried until it succeeds"),
	yamlconf.NewField("join", change, func(d *document, v procedure) { d.Join = v.all() },
		"the step that joins a running node to the cluster; it runs after init on each other node that clients connect to, "+
			"and on each new member, and is retried until it succeeds"),
	yamlconf.NewField("setup", command, func(d *document, v Command) { d.Setup = v },
		"the command that prepares the cluster for clients once it has formed; "+
			"it runs on the same node as init, and is retried until it succeeds"),
	yamlconf.NewField("operations", yamlconf.Map("a mapping from names to operations", operationName, ownOperation), setOperations,
		"your own operations, which form the workload operations"),
	yamlconf.NewField("checks", yamlconf.Map("a mapping from names to checks", faultName, check), setChecks,
		"your own invariants"),
	yamlconf.NewField("templates", yamlconf.String.Described("a directory, or images"), func(d *document, v string) { d.Templates = v },
		"where the commands of Antithesis test templates are, which form the workload templates"),
	yamlconf.NewField("exempt", yamlconf.List("a list of roles", yamlconf.String), func(d *document, v []string) { d.Exempt = v },
		"the roles or Compose services that no fault hits, and whose links none disturbs"),
	yamlconf.NewField("dependencies", yamlconf.List("a list of roles", yamlconf.String), func(d *document, v []string) { d.Dependencies = v },
		"the roles or Compose services that are never stopped or damaged, but whose links and requests get faults"),
	yamlconf.NewField("faults", yamlconf.Map("a mapping from names to faults", faultName, yamlconf.Object("a mapping of commands", faultFields)),
		setFaults,
		"custom faults, for use with --nemesis"),
	yamlconf.NewField("admin", yamlconf.Map("a mapping from names to operations", faultName, operation), setAdmin,
		"admin operations, such as a snapshot or a compaction; swarms run them among the faults"),
	yamlconf.NewField("members", yamlconf.Pointer(yamlconf.Object("a mapping of requests or commands", memberFields)),
		func(d *document, v *Members) { d.Members = v },
		"how to change the members and the leader, for the membership and transfer faults"),
	yamlconf.NewField("backup", yamlconf.Pointer(yamlconf.Object("a mapping with save and restore", backupFields)),
		func(d *document, v *Backup) { d.Backup = v },
		"how to take a backup and restore it into a new cluster, for the backup workload"),
	yamlconf.NewField("recover", yamlconf.Pointer(yamlconf.Object("a mapping with position and promote", recoverFields)),
		func(d *document, v *Recover) { d.Recover = v },
		"how an operator restarts a cluster that has lost its majority; default: it must recover by itself"),
	yamlconf.NewField("vary", yamlconf.Object("a mapping from settings to values", varyFields), func(d *document, v Vary) { d.Vary = v },
		"the values that swarms pick for Rift's own settings, such as {nodes: [1, 3, 5]}"),
	yamlconf.NewField("upgrade", yamlconf.String, func(d *document, v string) { d.Upgrade = v },
		"the program, image, Dockerfile or Debian packages that the upgrade fault installs on the nodes that clients connect to"),
	yamlconf.NewField("op-timeout", yamlconf.Duration, func(d *document, v time.Duration) { d.OpTimeout = v },
		"how long to wait before an operation's outcome counts as unknown; unless their length is given, runs last at least 12 times as long, up to a minute; default: the value of --op-timeout"),
	yamlconf.NewField("setup-time", yamlconf.Duration, func(d *document, v time.Duration) { d.SetupTime = v },
		"how long the cluster may take to form; default: 90s, or 3m with sql, operations or templates"),
	yamlconf.NewField("date", date, func(d *document, v time.Time) { d.Date = v },
		"when a simulation begins, as with --date; for a certificate in an image, or a license that expires; "+
			"default: a fixed date at which the certificates that the system names are valid"),
	yamlconf.NewField("pace", pace, func(d *document, v string) { d.Pace = v },
		"how long the store gets to recover between generated faults, as with --pace; default: auto"),
	yamlconf.NewField("recovery", yamlconf.Duration, func(d *document, v time.Duration) { d.Recovery = v },
		"how soon the cluster must serve again after the faults in survives are healed; default: no guarantee"),
	yamlconf.NewField("survives", yamlconf.List("a list of fault kinds", survived), func(d *document, v []string) { d.Survives = v },
		"the faults from which all nodes must recover; it replaces the default, which is faults that only stop processes or hold up messages; "+
			"an entry such as `not damage` instead names a class of faults for which the system promises nothing"),
	yamlconf.NewField("durable", durability, func(d *document, v string) { d.Durable = v },
		"whether the system promises to survive power failures on any disk but strict, or the option that makes it do so; "+
			"with false, a failure that needs a power failure does not fail a soak; "+
			"default: no write may be lost, and nodes must restart, but there is no time limit for that"),
	yamlconf.NewField("keep-quorum", yamlconf.Bool, func(d *document, v bool) { d.KeepQuorum = v },
		"whether faults must leave a majority, as with --keep-quorum; for a cluster that cannot recover without one, and has no recover"),
	yamlconf.NewField("checksums", yamlconf.Bool, func(d *document, v bool) { d.Checksums = v },
		"whether a node detects any damage to its files, and never serves damaged data; swarms then lose and misdirect writes"),
	yamlconf.NewField("fatal", patterns, func(d *document, v []string) { d.Fatal = v },
		"lines that no node may log; default: PostgreSQL's PANIC; other records at a fatal level then make a run unknown"),
	yamlconf.NewField("stops", patterns, func(d *document, v []string) { d.Stops = v },
		"panics with which a node deliberately stops when its disk fails or a resource runs out; "+
			"default: none, so only fatal lines are expected then"),
	yamlconf.NewField("version-line", yamlconf.Regexp, func(d *document, v string) { d.VersionLine = v },
		"the line with which a node logs its version at the start, for reports; parentheses mark the version in it"),
	yamlconf.NewField("invariants", invariants, func(d *document, v history.Invariants) { d.Invariants = v },
		"whether the terms in views are those of elections, or the lines with which nodes log their elections and states; false turns these checks off; "+
			"default: Rift decides from the views, and reads the logs of hashicorp/raft and etcd-io/raft"),
	yamlconf.NewField("model", modelArguments, func(d *document, v map[string]string) { d.Model = v },
		"what the store guarantees, as with --model-arg, such as {at-least-once: true}; "+
			"each argument applies to the workloads that accept it"),
	yamlconf.NewField("must-hit", yamlconf.Bool, func(d *document, v bool) { d.MustHit = v },
		"whether a run is invalid if a sometimes or reachable assertion was never hit; default: false"),
	yamlconf.NewField("promises", isolationLevel, func(d *document, v string) { d.Promises = v },
		"the isolation level that transactions are checked against; default: strict-serializable"),
}

var roleFields = []yamlconf.Field[Role]{
	yamlconf.NewField("nodes", nodeCount, func(r *Role, v int) { r.Nodes = v },
		"the number of nodes; default: 3"),
	yamlconf.NewField("program", yamlconf.String, func(r *Role, v string) { r.Program = v },
		"the executable that each node runs; rift means Rift itself"),
	yamlconf.NewField("image", yamlconf.String, func(r *Role, v string) { r.Image = v },
		"the container image that each node runs"),
	yamlconf.NewField("dockerfile", yamlconf.String, func(r *Role, v string) { r.Dockerfile = v },
		"a Dockerfile, or its directory, to build the image from"),
	yamlconf.NewField("debian", yamlconf.List("a list of Debian packages", packageName), func(r *Role, v []string) { r.Debian = v },
		"Debian packages to build the image from"),
	yamlconf.NewField("run", nodeCommand, func(r *Role, v Command) { r.Run = v },
		"how to start a node: arguments, or a script"),
	yamlconf.NewField("first", command, func(r *Role, v Command) { r.First = v },
		"how to start the first node of a new cluster; if that node later loses its data, it starts with run; default: the same as run"),
	yamlconf.NewField("create", yamlconf.String, func(r *Role, v string) { r.Create = v },
		"a script that creates the data of the first node of a new cluster, such as initdb, before run starts it; an alternative to first"),
	yamlconf.NewField("user", yamlconf.String, func(r *Role, v string) { r.User = v },
		"the user, or USER:GROUP, that runs the program and owns its data; default: root"),
	yamlconf.NewField("env", yamlconf.StringMap("a mapping from names to strings", variableName, yamlconf.AnyString),
		func(r *Role, v map[string]string) { r.Env = v },
		"the program's environment variables"),
	yamlconf.NewField("files", yamlconf.StringMap("a mapping from paths to templates", yamlconf.String, yamlconf.String),
		func(r *Role, v map[string]string) { r.Files = v },
		"text files to create on each node; the key is the path on the node, and the value is a template's path or its text"),
	yamlconf.NewField("volumes", yamlconf.List("a list of directories, such as /var/lib/redis", volume),
		func(r *Role, v []string) { r.Volumes = v },
		"additional directories in which the node keeps data; $DATA and the image's own volumes are always on its disk"),
	yamlconf.NewField("port", port, func(r *Role, v int) { r.Ports.Client = uint16(v) },
		"the TCP port on which nodes serve both clients and peers"),
	yamlconf.NewField("ports", yamlconf.Object("a mapping, such as {client: 8080, peer: 9000}", portFields),
		func(r *Role, v Ports) { r.Ports = v },
		"the ports, if clients and peers use different ones"),
	yamlconf.NewField("address", yamlconf.String, func(r *Role, v string) { r.Address = v },
		"how a node appears in $PEERS; default: $IP and the peer port"),
	yamlconf.NewField("stop", signal, func(r *Role, v string) { r.Stop = v },
		"the signal that asks a node to shut down; default: SIGTERM"),
	yamlconf.NewField("ready", command, func(r *Role, v Command) { r.Ready = v },
		"a command that runs on the node and succeeds, within 10 s, once the node is serving; default: try a client"),
	yamlconf.NewField("view", yamlconf.OneOf("etcd"), func(r *Role, v string) { r.View = v },
		"the protocol for asking nodes who the leader is, for a role that clients do not connect to; default: none"),
}

// storeFields are the fields that a role has only under roles. At the top level they are the
// client's.
var storeFields = []yamlconf.Field[Role]{
	yamlconf.NewField("sql", sqlSettings, func(r *Role, v *SQL) { r.SQL = v },
		"how the queries of operations and checks reach this role"),
	yamlconf.NewField("redis", redisSettings, func(r *Role, v Redis) { r.Redis = &v },
		"the same for Redis commands"),
}

var (
	sqlSettings   = yamlconf.Either(plainSQL, yamlconf.Pointer(yamlconf.Object("a mapping of connection settings", sqlFields)))
	redisSettings = yamlconf.Nullable(yamlconf.Object("{}, or a mapping of connection settings", redisFields))
)

var portFields = []yamlconf.Field[Ports]{
	yamlconf.NewField("client", port, func(p *Ports, v int) { p.Client = uint16(v) },
		"the port for clients"),
	yamlconf.NewField("peer", port, func(p *Ports, v int) { p.Peer = uint16(v) },
		"the port for other nodes; default: the client port"),
}

var faultFields = []yamlconf.Field[Fault]{
	yamlconf.NewField("doc", yamlconf.String, func(f *Fault, v string) { f.Doc = v },
		"a short description for rift list"),
	yamlconf.NewField("inject", command, func(f *Fault, v Command) { f.Inject = v },
		"injects the fault; runs on the target node"),
	yamlconf.NewField("heal", command, func(f *Fault, v Command) { f.Heal = v },
		"heals the fault; runs on the same node; default: none, for a one-off action"),
	yamlconf.NewField("prove", command, func(f *Fault, v Command) { f.Prove = v },
		"succeeds while the fault is active, and fails once it is healed; "+
			"without it, a fault that has heal never counts as having taken effect"),
}

var option = yamlconf.Either(
	yamlconf.Scalar("the default value", yamlconf.AnyString.Schema, func(s string) (Option, bool) { return Option{Default: s}, true }),
	yamlconf.Object("a mapping with default, allowed, vary and doc", optionFields))

var optionFields = []yamlconf.Field[Option]{
	yamlconf.NewField("default", yamlconf.AnyString, func(o *Option, v string) { o.Default = v },
		"the value without --set"),
	yamlconf.NewField("allowed", yamlconf.List("a list of strings", yamlconf.AnyString), func(o *Option, v []string) { o.Allowed = v },
		"the allowed values; default: any"),
	yamlconf.NewField("vary", anyValues, func(o *Option, v []string) { o.Vary = v },
		"the values that swarms pick from, such as [10..1000, 5000]; the store must keep its guarantees with each"),
	yamlconf.NewField("doc", yamlconf.String, func(o *Option, v string) { o.Doc = v },
		"a short description for rift list"),
}

var kubernetesFields = []yamlconf.Field[Kubernetes]{
	yamlconf.NewField("manifests", yamlconf.List("a list of files or directories", yamlconf.String),
		func(k *Kubernetes, v []string) { k.Manifests = v },
		"the objects to create, in this order and after the chart's"),
	yamlconf.NewField("chart", yamlconf.String, func(k *Kubernetes, v string) { k.Chart = v },
		"a Helm chart's directory or archive; the release is named after the system"),
	yamlconf.NewField("values", yamlconf.List("a list of files", yamlconf.String), func(k *Kubernetes, v []string) { k.Values = v },
		"values files for the chart"),
	yamlconf.NewField("set", yamlconf.StringMap("a mapping from names to strings", yamlconf.String, yamlconf.AnyString),
		func(k *Kubernetes, v map[string]string) { k.Set = v },
		"individual values for the chart; they may use options and $NODES"),
	yamlconf.NewField("pods", labels, func(k *Kubernetes, v map[string]string) { k.Pods = v },
		"the labels that select the nodes' pods"),
	yamlconf.NewField("container", shortName, func(k *Kubernetes, v string) { k.Container = v },
		"the container in each pod that faults target; "+
			"default: the one in the annotation kubectl.kubernetes.io/default-container, or else the first"),
	yamlconf.NewField("operator", labels, func(k *Kubernetes, v map[string]string) { k.Operator = v },
		"the labels that select the operator's pods, for the stop-operator fault"),
	yamlconf.NewField("operator-namespace", shortName, func(k *Kubernetes, v string) { k.OperatorNamespace = v },
		"the operator's namespace; default: the run's"),
}

var clientFields = []yamlconf.Field[Client]{
	yamlconf.NewField("client", program, func(c *Client, v []string) { c.Command = v },
		"a client program in any language, such as python3 client.py"),
	yamlconf.NewField("client-in-image", yamlconf.Bool, func(c *Client, v bool) { c.InImage = v },
		"whether the client program runs in the nodes' image, with the libraries that are installed there; default: false"),
	yamlconf.NewField("http", yamlconf.Map("a mapping from functions to requests", functionName("create"), request),
		setHTTP,
		"the request for each function, for a store with an HTTP API"),
	yamlconf.NewField("grpc", yamlconf.Map("a mapping from functions to calls", functionName("create"), yamlconf.Object("a call, such as {call: Shelf/Load, body: {name: $KEY}}", requestFields)),
		func(c *Client, v []yamlconf.Named[Request]) { setHTTP(c, v); c.GRPC = true },
		"the call for each function, for a store with a gRPC API"),
	yamlconf.NewField("proto", protoFiles, func(c *Client, v []byte) { c.Proto = v },
		"the files that describe the methods of all calls; default: ask the nodes through reflection"),
	yamlconf.NewField("sql", sqlSettings, func(c *Client, v *SQL) { c.SQL = v },
		"use the built-in PostgreSQL or MySQL client"),
	yamlconf.NewField("redis", redisSettings, func(c *Client, v Redis) { c.Redis = &v },
		"use the built-in Redis client, with a single server, replicas, sentinels or a cluster"),
	yamlconf.NewField("etcd", yamlconf.Nullable(yamlconf.Object("{}, or a mapping with stale and users", etcdFields)),
		func(c *Client, v Etcd) { c.Etcd = &v },
		"use the built-in client for etcd's v3 API; with `stale: true` its reads may be stale, and with `users: true` it may turn on authentication"),
	yamlconf.NewField("functions", yamlconf.List("a list of functions", functionName()),
		func(c *Client, v []string) { c.Functions = v },
		"the functions that the client program implements, or that the Redis or etcd client may use; default: read and write for a program, and otherwise all"),
	yamlconf.NewField("fail", patterns, func(c *Client, v []string) { c.Fail = v },
		"errors that mean an operation definitely had no effect"),
	yamlconf.NewField("tls", yamlconf.Either(plainTLS, yamlconf.Pointer(yamlconf.Object("a mapping of certificates", tlsFields))),
		func(c *Client, v *TLS) { c.TLS = v },
		"whether the http, grpc, sql and redis clients use TLS; default: false"),
}

var sqlFields = []yamlconf.Field[SQL]{
	yamlconf.NewField("protocol", protocol, func(s *SQL, v string) { s.Protocol = v },
		"postgres or mysql"),
	yamlconf.NewField("user", yamlconf.String, func(s *SQL, v string) { s.User = v },
		"the user; default: postgres, or root for mysql"),
	yamlconf.NewField("password", yamlconf.String, func(s *SQL, v string) { s.Password = v },
		"the password; default: none"),
	yamlconf.NewField("database", yamlconf.String, func(s *SQL, v string) { s.Database = v },
		"the database; default: postgres, or for mysql a new database named rift"),
	yamlconf.NewField("isolation", yamlconf.OneOf(isolations...), func(s *SQL, v string) { s.Isolation = v },
		"the isolation level that transactions request; default: the server's"),
	yamlconf.NewField("session", stringList, func(s *SQL, v []string) { s.Session = v },
		"statements to run at the start of each connection"),
	yamlconf.NewField("route", yamlconf.OneOf("leader"), func(s *SQL, v string) { s.Route = v },
		"with leader, clients of a PostgreSQL replica reconnect to the node that it follows; default: they stay on the replica"),
}

var redisFields = []yamlconf.Field[Redis]{
	yamlconf.NewField("user", yamlconf.String, func(r *Redis, v string) { r.User = v },
		"the user; default: the server's default user"),
	yamlconf.NewField("password", yamlconf.String, func(r *Redis, v string) { r.Password = v },
		"the password; default: none"),
	yamlconf.NewField("master", yamlconf.String, func(r *Redis, v string) { r.Master = v },
		"the sentinels' name for the primary; default: the only one that they monitor"),
	yamlconf.NewField("stale", yamlconf.Bool, func(r *Redis, v bool) { r.Stale = v },
		"whether replicas serve their clients' reads; default: all requests go to the primary"),
	yamlconf.NewField("wait", yamlconf.String.Described("a number, or an option such as $WAIT"), func(r *Redis, v string) { r.Wait = v },
		"how many replicas must confirm each write, with WAIT; if fewer do so in time, the outcome is unknown; default: 0"),
}

var etcdFields = []yamlconf.Field[Etcd]{
	yamlconf.NewField("stale", yamlconf.Bool, func(e *Etcd, v bool) { e.Stale = v },
		"whether reads may be stale"),
	yamlconf.NewField("users", yamlconf.Bool, func(e *Etcd, v bool) { e.Users = v },
		"whether the permission workload may turn on authentication; its swarms then leave out `admin` and `members`"),
}

var tlsFields = []yamlconf.Field[TLS]{
	yamlconf.NewField("ca", pemFile, func(t *TLS, v string) { t.CA = v },
		"the CA that must have signed the nodes' certificates; default: accept any certificate"),
	yamlconf.NewField("server-name", yamlconf.String, func(t *TLS, v string) { t.ServerName = v },
		"the server name that clients request and, with ca, verify; default: none"),
	yamlconf.NewField("cert", pemFile, func(t *TLS, v string) { t.Cert = v },
		"the client certificate; default: none"),
	yamlconf.NewField("key", pemFile, func(t *TLS, v string) { t.Key = v },
		"the private key for cert"),
}

var request = yamlconf.Either(shortRequest, yamlconf.Object("a request, such as {put: /key/$KEY, body: $VALUE}", requestFields))

var requestFields = append(methodFields(), []yamlconf.Field[Request]{
	yamlconf.NewField("call", callName, func(q *Request, v string) { q.Method, q.Path = callMethod, v },
		"the unary gRPC method to call, in place of an HTTP request"),
	yamlconf.NewField("body", body, func(q *Request, v string) { q.Body = v },
		"the request body, or the message of a call; a mapping stands for its JSON"),
	yamlconf.NewField("headers", yamlconf.StringMap("a mapping from names to strings", yamlconf.String, yamlconf.AnyString),
		func(q *Request, v map[string]string) { q.Headers = v },
		"the request headers, or the metadata of a call"),
	yamlconf.NewField("ok", yamlconf.List("a list of HTTP statuses", status), func(q *Request, v []int) { q.OK = v },
		"statuses that mean success; default: 200 to 299"),
	yamlconf.NewField("fail", responses, func(q *Request, v []responseSet) { q.Fail, q.FailText = union(v) },
		"errors that mean the operation definitely had no effect; "+
			"a pattern that names a field, such as `'\"success\":false'`, also matches a response with a success status"),
	yamlconf.NewField("missing", responses, func(q *Request, v []responseSet) { q.Missing, q.MissingText = union(v) },
		"errors that mean the key to read does not exist; default: 404, NOT_FOUND, and messages such as \"key not found\""),
	yamlconf.NewField("mismatch", responses, func(q *Request, v []responseSet) { q.Mismatch, q.MismatchText = union(v) },
		"errors that mean the comparison of a cas failed; default: 412"),
	yamlconf.NewField("error", yamlconf.List("a list of JSON paths, such as .error", yamlconf.String),
		func(q *Request, v []string) { q.Error = v },
		"where a response with a success status may report an error; default: any member named error, errors, err or exception"),
	yamlconf.NewField("value", yamlconf.String, func(q *Request, v string) { q.Value = v },
		"the path of the value in a JSON response, such as .kvs[0].value; default: the whole response"),
	yamlconf.NewField("success", successValues, func(q *Request, v map[string]string) {
		if q.Success = v[""]; q.Success == "" {
			q.Requires = v
		}
	},
		"what the path in value holds if a write or a cas took effect; default: true, or a number above 0. "+
			"A mapping such as `{.success: true}` makes every response an error whose fields hold anything else"),
	yamlconf.NewField("encoding", yamlconf.OneOf("base64"), func(q *Request, v string) { q.Encoding = v },
		"how the value is encoded in the response; default: not encoded"),
	yamlconf.NewField("version", yamlconf.String, func(q *Request, v string) { q.Version = v },
		"where a read's response has the value's version, for $VERSION in a cas: a JSON path such as .version, or a header such as ETag"),
	yamlconf.NewField("id", jsonPath, func(q *Request, v string) { q.ID = v },
		"where the response to a view has the node's own ID, if value is the leader's ID and not its name or address"),
	yamlconf.NewField("term", jsonPath, func(q *Request, v string) { q.Term = v },
		"where the response to a view has the node's term"),
	yamlconf.NewField("revision", jsonPath, func(q *Request, v string) { q.Revision = v },
		"where the response to a view has the node's position, such as its applied index"),
	yamlconf.NewField("hash", jsonPath, func(q *Request, v string) { q.Hash = v },
		"where the response to a view has the hash of the node's data at that position"),
	yamlconf.NewField("follow", yamlconf.Bool, func(q *Request, v bool) { q.Follow = v },
		"whether to follow redirects to other nodes"),
}...)

// successValues maps paths in a response to what they hold. A single value has the empty path.
var successValues = yamlconf.Either(
	yamlconf.Type[map[string]string]{
		What: yamlconf.String.What, Schema: yamlconf.String.Schema,
		Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) map[string]string {
			return map[string]string{"": yamlconf.String.Read(r, field, n)}
		},
	},
	yamlconf.StringMap("a mapping from JSON paths to values", jsonPath, yamlconf.AnyString))

// methodFields returns one field per HTTP method. The field's value is the path.
func methodFields() (all []yamlconf.Field[Request]) {
	for _, name := range methods {
		method := strings.ToUpper(name)
		all = append(all, yamlconf.NewField(name, urlPath, func(q *Request, v string) { q.Method, q.Path = method, v },
			"the path of a "+method+" request"))
	}
	return all
}

func setHTTP(c *Client, all []yamlconf.Named[Request]) {
	c.HTTP = make(map[string]Request)
	for _, n := range all {
		c.HTTP[n.Name] = n.Value
		if n.Name != "create" { // part of cas
			c.Functions = append(c.Functions, n.Name)
		}
	}
}

func setRoles(d *document, all []yamlconf.Named[Role]) {
	for _, n := range all {
		n.Value.Name = n.Name
		d.Roles = append(d.Roles, n.Value)
	}
}

func setOptions(d *document, all []yamlconf.Named[Option]) {
	for _, n := range all {
		n.Value.Name = n.Name
		d.Options = append(d.Options, n.Value)
	}
}

func setFaults(d *document, all []yamlconf.Named[Fault]) {
	for _, n := range all {
		n.Value.Name = n.Name
		d.Faults = append(d.Faults, n.Value)
	}
}
