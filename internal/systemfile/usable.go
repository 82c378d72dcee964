package systemfile

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// drivers are the fields that say how clients talk to the system.
var drivers = []string{"client", "http", "sql", "redis", "etcd"}

// client fills in the defaults of the client.
func (r *reader) client(f *File) {
	given := r.only("", drivers)
	c := &f.Client
	switch {
	case len(given) == 0:
		r.wrong(1, "", "no client given: how clients talk to the nodes; one of these wanted: %s", strings.Join(drivers, ", "))
	case given[0] == "client":
		if len(c.Functions) == 0 {
			c.Functions = []string{"read", "write"}
		}
		r.clientProgram(f)
	case r.given("functions"):
		r.wrong(r.line("functions"), "functions", "given beside %s, whose functions are known; only allowed with client", given[0])
	}
	for function, q := range c.HTTP {
		if at := join("http", function); q.Path == "" && !r.anyUnusable(at) {
			r.wrong(r.line(at), at, "no path given; one of these wanted: %s", strings.Join(methods, ", "))
		}
	}
	r.encryption(c)
	if c.SQL != nil && c.SQL.Protocol == "" && !r.anyUnusable("sql") {
		r.wrong(r.line("sql"), "sql.protocol", "missing; allowed: %s", strings.Join(protocols, ", "))
	}
	if c.SQL != nil && !slices.ContainsFunc(f.Options, func(o Option) bool { return o.Name == "isolation" }) {
		f.Options = append(f.Options, Option{Name: "isolation", Default: c.SQL.Isolation, Allowed: isolations, Doc: "the isolation level of transactions"})
	}
}

// encryption checks that the clients can use TLS as the file says.
func (r *reader) encryption(c *Client) {
	switch {
	case c.TLS == nil || r.anyUnusable("tls"):
	case c.Etcd != nil || len(c.Command) > 0:
		r.wrong(r.line("tls"), "tls", "only the clients of http, sql and redis can use it")
	case (c.TLS.Cert == "") != (c.TLS.Key == ""):
		r.wrong(r.line("tls"), "tls", "cert and key must be given together")
	}
}

// script matches the file that an interpreter is given.
var script = regexp.MustCompile(`^[^-]\S*\.[a-z]+$`)

// clientProgram checks that the client's program is there. It runs in the file's folder.
func (r *reader) clientProgram(f *File) {
	if len(f.Client.Command) == 0 || r.unusable["client"] {
		return
	}
	name := f.Client.Command[0]
	if !strings.Contains(name, "/") {
		if _, err := exec.LookPath(name); err != nil {
			r.wrong(r.line("client"), "client", "%q given, but there is no such program in $PATH; one beside the file is ./%s", name, name)
		}
	} else {
		f.Client.Command[0] = r.findProgram("client", name)
	}
	if len(f.Client.Command) == 2 && script.MatchString(f.Client.Command[1]) {
		r.findFile("client", f.Client.Command[1])
	}
}

// variables reports variables that do not exist.
func (r *reader) variables(f *File) {
	options := r.newVariables(f)
	for i := range f.Roles {
		role := &f.Roles[i]
		at := ""
		if role.Name != "" && r.given("roles") {
			at = "roles." + role.Name
		}
		known := f.names(role)
		for name, c := range map[string]Command{"run": role.Run, "first": role.First, "ready": role.Ready} {
			r.checkVariables(join(at, name), known, c.Args...)
		}
		r.checkVariables(join(at, "address"), addressVariables(), role.Address)
		for _, name := range slices.Sorted(maps.Keys(role.Env)) {
			r.checkVariables(join(join(at, "env"), name), known, role.Env[name])
		}
		for _, to := range slices.Sorted(maps.Keys(role.Files)) {
			r.checkVariables(join(join(at, "files"), to), known, to)
			r.template(join(join(at, "files"), to), known, role.Files[to])
		}
		if role.Name == f.Clients {
			r.checkVariables("setup", known, f.Setup.Args...)
			r.checkVariables("init", known, f.Init.Args...)
		}
	}
	if f.Client.SQL != nil {
		r.checkVariables("sql.session", options, f.Client.SQL.Session...)
	}
	for function, q := range f.Client.HTTP {
		allowed := append(RequestVariables(function), options...)
		r.checkVariables(join("http", function), allowed, append(slices.Collect(maps.Values(q.Headers)), q.Path, q.Body)...)
	}
}

// newVariables returns the variables of the options. It reports names of options and roles whose
// variable exists already.
func (r *reader) newVariables(f *File) (options []string) {
	taken := make(map[string]bool)
	for _, v := range Variables {
		taken[v.Name] = v.Name != "OTHERS" // an option or a role of that name takes its place
	}
	take := func(field, name string) {
		v := capitals(name)
		if taken[v] {
			r.wrong(r.line(field), field, "its variable would be $%s, which exists already; another name wanted", v)
		}
		taken[v] = true
	}
	for _, role := range f.Roles {
		if role.Name != "" {
			take(join("roles", role.Name), role.Name)
		}
	}
	for _, o := range f.Options {
		take(join("options", o.Name), o.Name)
		options = append(options, capitals(o.Name))
	}
	return options
}

// names returns the variables that a role has.
func (f *File) names(role *Role) (all []string) {
	for _, v := range Variables {
		all = append(all, v.Name)
	}
	for _, o := range f.Options {
		all = append(all, capitals(o.Name))
	}
	for _, other := range f.Roles {
		if other.Name != "" {
			all = append(all, capitals(other.Name))
		}
	}
	return append(all, slices.Sorted(maps.Keys(role.Env))...)
}

// addressVariables returns the variables that an address may use: those of the node that it names.
func addressVariables() (all []string) {
	for _, v := range Variables {
		if v.Name != "PEERS" && v.Name != "OTHERS" {
			all = append(all, v.Name)
		}
	}
	return all
}

// checkVariables reports the variables in texts of a field that are not allowed.
func (r *reader) checkVariables(field string, allowed []string, texts ...string) {
	for _, text := range texts {
		found, _ := unknownVariables(text, allowed)
		for _, name := range found {
			r.wrong(r.line(field), field, "%v", unknownVariable(name, allowed))
		}
	}
}

// template reports the variables in a template that are not allowed, with their line in it.
func (r *reader) template(field string, allowed []string, text string) {
	file, ok := r.files[field]
	if !ok {
		r.checkVariables(field, allowed, text)
		return
	}
	found, lines := unknownVariables(text, allowed)
	for i, name := range found {
		r.mistakes = append(r.mistakes, Mistake{file, lines[i] + 1, "", unknownVariable(name, allowed).Error()})
	}
}
