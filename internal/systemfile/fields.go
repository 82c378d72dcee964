package systemfile

import (
	"slices"
	"strings"
	"time"
)

// document is a whole file. Without roles, the fields of its only role stand beside the others.
type document struct {
	File
	role    Role
	compose string
}

var (
	whole        = object("a system's file", systemFields)
	systemFields = slices.Concat(
		within(roleFields, func(d *document) *Role { return &d.role }),
		within(clientFields, func(d *document) *Client { return &d.Client }),
		fileFields,
	)

	fileFields = []field[document]{
		has("name", systemName, func(d *document, v string) { d.Name = v }, "the system's name; default: the file's name without its ending"),
		has("doc", text, func(d *document, v string) { d.Doc = v }, "a phrase for rift list"),
		has("compose", text, func(d *document, v string) { d.compose = v }, "a Docker Compose file, whose services are the roles"),
		has("kubernetes", object("manifests or a chart, and the labels of pods", kubernetesFields), func(d *document, v Kubernetes) { d.Kubernetes = &v }, "what is installed on Kubernetes, in place of what a node runs; see kubernetes.md"),
		has("roles", mapping("roles by their names", roleName, object("what a node runs", roleFields)), setRoles, "several kinds of node, in the order in which they are started"),
		has("clients", text, func(d *document, v string) { d.Clients = v }, "the role whose nodes clients talk to; default: the last"),
		has("max-nodes", number(1, 9), func(d *document, v int) { d.MaxNodes = v }, "the max that --nodes takes, such as 1 for a server that forms no cluster; default: 9"),
		has("options", mapping("options by their names", optionName, option), setOptions, "settings that --set takes; each is a variable, with its name in capitals"),
		has("init", command, func(d *document, v Command) { d.Init = v }, "what makes the nodes a cluster, such as cockroach init; it runs on the first node that clients talk to, and is retried until it succeeds"),
		has("setup", command, func(d *document, v Command) { d.Setup = v }, "what prepares the cluster for clients once it has formed; it runs on the same node, and is retried until it succeeds"),
		has("faults", mapping("faults by their names", faultName, object("a fault's commands", faultFields)), setFaults, "faults of the system's own, which --nemesis takes"),
		has("upgrade", text, func(d *document, v string) { d.Upgrade = v }, "another program, image, Dockerfile or Debian packages for the nodes that clients talk to, which the fault upgrade gives them"),
		has("op-timeout", duration, func(d *document, v time.Duration) { d.OpTimeout = v }, "the time after which the outcome of an operation is unknown; default: that of --op-timeout"),
		has("setup-time", duration, func(d *document, v time.Duration) { d.SetupTime = v }, "the time in which the cluster must have formed; default: 90s, with sql 3m"),
		has("pace", pace, func(d *document, v string) { d.Pace = v }, "how long the store gets to recover between generated faults, as with --pace; default: auto"),
		has("recovery", duration, func(d *document, v time.Duration) { d.Recovery = v }, "the time in which the cluster must serve again when the faults in survives have ended; default: no promise"),
		has("survives", list(faultName, "a list of kinds of fault"), func(d *document, v []string) { d.Survives = v }, "faults after which the system serves again with all its nodes; default: those that damage no files"),
		has("durable", durability, func(d *document, v string) { d.Durable = v }, "whether it also survives power failures, except with --disk strict; or with which option it does; default: its nodes must start again, but no time is promised"),
		has("fatal", list(pattern, "a list of regular expressions"), func(d *document, v []string) { d.Fatal = v }, "lines that no node may log; default: the usual ones, such as panic:, and PANIC: for PostgreSQL"),
		has("stops", list(pattern, "a list of regular expressions"), func(d *document, v []string) { d.Stops = v }, "panics with which a node stops itself on purpose when its disk fails or it runs out of a resource; default: none, only fatal lines are expected then"),
		has("model", modelArguments, func(d *document, v map[string]string) { d.Model = v }, "what the store guarantees, as with --model-arg, such as {at-least-once: true}; each argument applies to the workloads that have it"),
		has("must-hit", truth, func(d *document, v bool) { d.MustHit = v }, "whether a run is invalid in which an assertion never held that has to at least once, see assertions.md; default: false"),
		has("promises", isolationLevel, func(d *document, v string) { d.Promises = v }, "the isolation level of transactions; default: strict-serializable"),
	}

	roleFields = []field[Role]{
		has("nodes", number(1, 9), func(r *Role, v int) { r.Nodes = v }, "the number of nodes; default: 3"),
		has("program", text, func(r *Role, v string) { r.Program = v }, "an executable file, which each node runs; rift is Rift itself"),
		has("image", text, func(r *Role, v string) { r.Image = v }, "a container image, which each node runs"),
		has("dockerfile", text, func(r *Role, v string) { r.Dockerfile = v }, "a Dockerfile, or its folder, from which the image is built"),
		has("debian", list(packageName, "a list of Debian packages"), func(r *Role, v []string) { r.Debian = v }, "Debian packages, of which an image is made"),
		has("run", command, func(r *Role, v Command) { r.Run = v }, "how a node is started: arguments, or a script"),
		has("first", command, func(r *Role, v Command) { r.First = v }, "how the first node of a new cluster is started; when it has lost its data, it is started with run; default: like the others"),
		has("user", text, func(r *Role, v string) { r.User = v }, "the user, or USER:GROUP, who runs the program and owns its data; default: root"),
		has("env", mapping("texts by their names", variableName, anyText), func(r *Role, v []named[string]) { r.Env = toMap(v) }, "the environment of the program"),
		has("files", mapping("templates by their paths in the node", text, text), func(r *Role, v []named[string]) { r.Files = toMap(v) }, "text files that a node gets: its path in the node, and a template's path or its text"),
		has("volumes", list(volume, "a list of folders, such as /var/lib/redis"), func(r *Role, v []string) { r.Volumes = v }, "further directories in which the node keeps data; $DATA and the image's own volumes are on its disk anyway"),
		has("port", port, func(r *Role, v int) { r.Ports.Client = uint16(v) }, "the TCP port on which nodes serve clients and each other"),
		has("ports", object("ports, such as {client: 8080, peer: 9000}", portFields), func(r *Role, v Ports) { r.Ports = v }, "the ports, if clients and other nodes use different ones"),
		has("address", text, func(r *Role, v string) { r.Address = v }, "how a node is named in $PEERS; default: $IP and the port for other nodes"),
		has("stop", signal, func(r *Role, v string) { r.Stop = v }, "the signal that asks a node to stop; default: SIGTERM"),
		has("ready", command, func(r *Role, v Command) { r.Ready = v }, "a command that succeeds in a node that serves, within 10 s; default: a client is tried"),
		has("view", oneOf("etcd"), func(r *Role, v string) { r.View = v }, "the protocol in which nodes are asked who leads, for a role that clients do not talk to; default: none"),
	}

	portFields = []field[Ports]{
		has("client", port, func(p *Ports, v int) { p.Client = uint16(v) }, "for clients"),
		has("peer", port, func(p *Ports, v int) { p.Peer = uint16(v) }, "for other nodes; default: that for clients"),
	}

	faultFields = []field[Fault]{
		has("doc", text, func(f *Fault, v string) { f.Doc = v }, "a phrase for rift list"),
		has("inject", command, func(f *Fault, v Command) { f.Inject = v }, "puts the fault in, on the node that was hit"),
		has("heal", command, func(f *Fault, v Command) { f.Heal = v }, "takes the fault out, on the same node; default: it is something that is done once"),
		has("prove", command, func(f *Fault, v Command) { f.Prove = v }, "succeeds while the fault is in, and fails when it has been healed; without it, a fault with heal never counts as proven"),
	}

	optionFields = []field[Option]{
		has("default", anyText, func(o *Option, v string) { o.Default = v }, "the value without --set"),
		has("allowed", list(anyText, "a list of texts"), func(o *Option, v []string) { o.Allowed = v }, "the values that it may have; default: any"),
		has("doc", text, func(o *Option, v string) { o.Doc = v }, "a phrase for rift list"),
	}
	option = either(
		scalar("the default", anyText.schema, func(s string) (Option, bool) { return Option{Default: s}, true }),
		object("default, allowed and doc", optionFields))
)

// toMap returns the values by their names.
func toMap(all []named[string]) map[string]string {
	m := make(map[string]string, len(all))
	for _, n := range all {
		m[n.name] = n.value
	}
	return m
}

func setRoles(d *document, all []named[Role]) {
	for _, n := range all {
		n.value.Name = n.name
		d.Roles = append(d.Roles, n.value)
	}
}

func setOptions(d *document, all []named[Option]) {
	for _, n := range all {
		n.value.Name = n.name
		d.Options = append(d.Options, n.value)
	}
}

func setFaults(d *document, all []named[Fault]) {
	for _, n := range all {
		n.value.Name = n.name
		d.Faults = append(d.Faults, n.value)
	}
}

// capitals returns the variable that has the value of an option or the addresses of a role.
func capitals(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "-", "_")) }
