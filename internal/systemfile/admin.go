package systemfile

import (
	"bytes"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"rift/internal/base/yamlconf"
)

// An Operation is an admin operation, such as a compaction.
type Operation struct {
	Name, Doc string
	Steps     []Step
	Leader    bool `json:",omitempty"` // it runs only on the leader
	// a regular expression of the error with which the last step must fail; empty: it may succeed
	Refused string `json:",omitempty"`
	// the files in $DATA that exist only while it writes a snapshot, as a pattern for path.Match
	Unfinished string `json:",omitempty"`
	// the workloads whose swarms leave it out
	Except []string `json:",omitempty"`
}

// A Step is one request or command. Exactly one of HTTP.Path, Run and Query is set.
type Step struct {
	HTTP  Request `json:",omitzero"`
	Run   Command `json:",omitzero"`  // runs on the node
	Query string  `json:",omitempty"` // an SQL statement or a Redis command
	// variables for later steps, and the paths of their values in the response
	Save map[string]string `json:",omitempty"`
}

// Members describes how to change the members of a cluster, and its leader. All steps run on the
// leader, and may use [MemberVariables].
type Members struct {
	List                           MemberList
	Add, Promote, Remove, Transfer []Step
	Run                            Command           // how an added node is started; zero: as usual
	Env                            map[string]string // extends the environment of an added node
	// a regular expression of the error with which Remove refuses to leave no live majority
	Refused string `json:",omitempty"`
	Demote  []Step `json:",omitempty"`
}

// Demotes reports whether a voter can become a learner and keep its data. That takes Demote, or
// else members that go by their nodes' names or addresses: one that is removed and added again is
// then the same member.
func (m Members) Demotes() bool {
	if m.Demote != nil || m.Add == nil || m.Promote == nil {
		return m.Demote != nil
	}
	text, _ := json.Marshal([][]Step{m.Remove, m.Promote}) // steps always encode
	return !bytes.Contains(text, []byte(memberID))
}

// A MemberList describes how to list the members. Each is a path in the last step's response, and
// the other paths are relative to one member. If Node is empty, the response has a line for each.
type MemberList struct {
	Steps                   []Step
	Each, ID, Node, Learner string
}

// MemberVariables lists the variables for the member that a change is about.
var MemberVariables = []string{"MEMBER", "MEMBER_IP", memberID}

const memberID = "MEMBER_ID"

// A procedure is a list of steps as it was written: a single step, or several under "steps".
type procedure struct {
	only  Step
	steps []Step
}

func (p procedure) all() []Step {
	if p.steps != nil {
		return p.steps
	}
	return []Step{p.only}
}

// writtenOperation and writtenList add their own fields to a procedure.
type (
	writtenOperation struct {
		procedure
		Operation
	}
	writtenList struct {
		procedure
		MemberList
	}
)

var jsonPath = yamlconf.Matching("a JSON path, such as .id", `[.\[].*`)

var stepFields = slices.Concat(
	yamlconf.Embed(slices.DeleteFunc(slices.Clone(requestFields), onlyForClients), func(s *Step) *Request { return &s.HTTP }),
	ownStepFields)

func onlyForClients(f yamlconf.Field[Request]) bool {
	return slices.Contains([]string{"missing", "mismatch", "value", "success", "encoding", "version", "id", "term", "revision", "hash"}, f.Name)
}

var ownStepFields = []yamlconf.Field[Step]{
	yamlconf.NewField("run", command, func(s *Step, v Command) { s.Run = v },
		"a command that runs on the node"),
	yamlconf.NewField("query", yamlconf.String, func(s *Step, v string) { s.Query = v },
		"an SQL statement or a Redis command, for a file with sql or redis"),
	yamlconf.NewField("save", yamlconf.StringMap("a mapping from variables to JSON paths", variableName, jsonPath),
		func(s *Step, v map[string]string) { s.Save = v },
		"variables for later steps, from the response or the command's output; the path . is all of it"),
}

var procedureFields = append(
	yamlconf.Embed(stepFields, func(p *procedure) *Step { return &p.only }),
	yamlconf.NewField("steps", yamlconf.Sequence("a list of steps", 1, orShort(stepFields, func(s *Step) *Step { return s })),
		func(p *procedure, v []Step) { p.steps = v },
		"several steps, which run in order until one fails"))

var ownOperationFields = []yamlconf.Field[Operation]{
	yamlconf.NewField("doc", yamlconf.String, func(o *Operation, v string) { o.Doc = v },
		"a short description for rift list"),
	yamlconf.NewField("leader", yamlconf.Bool, func(o *Operation, v bool) { o.Leader = v },
		"whether it runs only on the leader; default: on any nodes"),
	yamlconf.NewField("refused", yamlconf.Regexp, func(o *Operation, v string) { o.Refused = v },
		"the error with which the last step must always fail; a run in which it succeeds is invalid"),
	yamlconf.NewField("unfinished", yamlconf.String, func(o *Operation, v string) { o.Unfinished = v },
		"the files in $DATA that exist only while this operation writes a snapshot, such as snap/*.tmp; kill-snapshot waits for one"),
	yamlconf.NewField("except", yamlconf.List("a list of workloads", yamlconf.OneOf(workloadNames()...)),
		func(o *Operation, v []string) { o.Except = v },
		"the workloads with which swarms leave it out"),
}

var operation = orShort(slices.Concat(
	yamlconf.Embed(procedureFields, func(o *writtenOperation) *procedure { return &o.procedure }),
	yamlconf.Embed(ownOperationFields, func(o *writtenOperation) *Operation { return &o.Operation }),
), func(o *writtenOperation) *Step { return &o.only })

var ownListFields = []yamlconf.Field[MemberList]{
	yamlconf.NewField("each", jsonPath, func(l *MemberList, v string) { l.Each = v },
		"where the response has the array of members; default: it is the array"),
	yamlconf.NewField("node", jsonPath, func(l *MemberList, v string) { l.Node = v },
		"where a member has its node's name, address or URL; default: the response has lines, and no JSON"),
	yamlconf.NewField("id", jsonPath, func(l *MemberList, v string) { l.ID = v },
		"where a member has its ID, for $MEMBER_ID; default: the same as node"),
	yamlconf.NewField("learner", yamlconf.Matching("a JSON path, or PATH=VALUE", `[.\[].*`), func(l *MemberList, v string) { l.Learner = v },
		"what is true of a member without a vote, such as .isLearner or .voter=false; required with promote"),
}

var memberList = orShort(slices.Concat(
	yamlconf.Embed(procedureFields, func(l *writtenList) *procedure { return &l.procedure }),
	yamlconf.Embed(ownListFields, func(l *writtenList) *MemberList { return &l.MemberList }),
), func(l *writtenList) *Step { return &l.only })

var change = orShort(procedureFields, func(p *procedure) *Step { return &p.only })

var memberFields = []yamlconf.Field[Members]{
	yamlconf.NewField("list", memberList, func(m *Members, v writtenList) { m.List, m.List.Steps = v.MemberList, v.all() },
		"lists the members; it must fail on a node that has lost its majority"),
	yamlconf.NewField("add", change, func(m *Members, v procedure) { m.Add = v.all() },
		"adds a member, before its node starts without data; default: the node asks to join, by itself or through join"),
	yamlconf.NewField("promote", change, func(m *Members, v procedure) { m.Promote = v.all() },
		"gives a new member its vote; default: it gets one by itself"),
	yamlconf.NewField("demote", change, func(m *Members, v procedure) { m.Demote = v.all() },
		"takes a member's vote; default: remove and then add, if there is promote and no change uses $MEMBER_ID"),
	yamlconf.NewField("remove", change, func(m *Members, v procedure) { m.Remove = v.all() },
		"removes a member; enables the membership fault"),
	yamlconf.NewField("refused", yamlconf.Regexp, func(m *Members, v string) { m.Refused = v },
		"the error with which remove must fail if the live voters that remain would be no majority; enables the unsafe-remove fault"),
	yamlconf.NewField("transfer", change, func(m *Members, v procedure) { m.Transfer = v.all() },
		"makes a member the leader; enables the transfer fault"),
	yamlconf.NewField("run", command, func(m *Members, v Command) { m.Run = v },
		"how a new member is started, with $PEERS as they are then; default: like the other nodes"),
	yamlconf.NewField("env", yamlconf.StringMap("a mapping from names to strings", variableName, yamlconf.AnyString),
		func(m *Members, v map[string]string) { m.Env = v },
		"additional environment variables of a new member"),
}

// orShort returns the type of a mapping that holds a step. In its place, a file may have just a
// method and a path, or just a command.
func orShort[T any](fields []yamlconf.Field[T], step func(*T) *Step) yamlconf.Type[T] {
	const what = "a request such as POST /compact, a command, or a mapping"
	long := yamlconf.Object(what, fields)
	return yamlconf.Type[T]{
		What: what, Schema: map[string]any{"anyOf": []any{command.Schema, long.Schema}},
		Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) (v T) {
			first, _, _ := strings.Cut(yamlconf.Resolve(n).Value, " ")
			switch {
			case yamlconf.IsMapping(n) || yamlconf.IsNull(n):
				return long.Read(r, field, n)
			case slices.Contains(methods, strings.ToLower(first)):
				step(&v).HTTP = shortRequest.Read(r, field, n)
			case slices.ContainsFunc(yamlconf.Resolve(n).Content, yamlconf.IsMapping):
				r.ErrorAt(n.Line, field, "a list is the arguments of one command; put several steps under steps:")
			default:
				step(&v).Run = command.Read(r, field, n)
			}
			return v
		},
	}
}

func setAdmin(d *document, all []yamlconf.Named[writtenOperation]) {
	for _, n := range all {
		o := n.Value.Operation
		o.Name, o.Steps = n.Name, n.Value.all()
		d.Admin = append(d.Admin, o)
	}
}

// Procedures returns the steps of admin operations, joins, backups and member changes, by field.
func (f File) Procedures() map[string][]Step {
	all := make(map[string][]Step)
	for _, o := range f.Admin {
		all["admin."+o.Name] = o.Steps
	}
	if f.Join != nil {
		all["join"] = f.Join
	}
	if f.Backup != nil {
		all["backup.save"] = f.Backup.Save
	}
	if m := f.Members; m != nil {
		for name, steps := range map[string][]Step{
			"list": m.List.Steps, "add": m.Add, "promote": m.Promote, "demote": m.Demote, "remove": m.Remove, "transfer": m.Transfer,
		} {
			if steps != nil {
				all["members."+name] = steps
			}
		}
	}
	return all
}

// admin checks the admin operations and the changes of members.
func (r *reader) admin(f *File) {
	i := slices.IndexFunc(f.Roles, func(role Role) bool { return role.Name == f.Clients })
	if i < 0 {
		return
	}
	known := f.names(&f.Roles[i])
	snapshot := ""
	for _, o := range f.Admin {
		r.operation(f, o)
		if o.Unfinished != "" && snapshot != "" {
			r.Errorf(yamlconf.Join("admin", o.Name, "unfinished"), "already set in %s: only one operation may have it", snapshot)
		} else if o.Unfinished != "" {
			snapshot = o.Name
		}
	}
	if f.Members != nil && !r.Failed("members") {
		r.members(f, known)
	}
	if f.Backup != nil && !r.Failed("backup") {
		r.backup(f, known)
	}
	if f.Recover != nil && !r.Failed("recover") {
		r.recover(f, known)
	}
	all := f.Procedures()
	for _, at := range slices.Sorted(maps.Keys(all)) {
		allowed := slices.Clone(known)
		if strings.HasPrefix(at, "members.") && at != "members.list" {
			allowed = append(allowed, MemberVariables...)
			if at == "members.add" || f.Members.List.Steps == nil { // there is no ID to look up
				allowed = slices.DeleteFunc(allowed, func(name string) bool { return name == memberID })
			}
		}
		r.steps(f, at, all[at], allowed)
	}
}

// operation checks the fields of an admin operation, other than its steps.
func (r *reader) operation(f *File, o Operation) {
	at := yamlconf.Join("admin", o.Name)
	switch {
	case o.Name == "transfer" || o.Name == "membership":
		r.Errorf(at, "a built-in fault has this name; describe its requests under members:")
	case slices.Contains(reservedNames(), o.Name):
		r.Errorf(at, "a built-in fault or a keyword of plans has this name; choose another")
	case slices.ContainsFunc(f.Faults, func(fault Fault) bool { return fault.Name == o.Name }):
		r.Errorf(at, "an entry of faults has this name; choose another")
	}
	if o.Leader && !f.Client.TellsLeader() {
		r.Errorf(yamlconf.Join(at, "leader"), needsView)
	}
	dir, name := path.Split(o.Unfinished)
	_, wrong := path.Match(name, "")
	if o.Unfinished != "" && (wrong != nil || name == "" || path.IsAbs(dir) || strings.ContainsAny(dir, "*?[$") || strings.Contains(dir, "..")) {
		r.Errorf(yamlconf.Join(at, "unfinished"),
			"invalid value %q: must be relative to $DATA, with wildcards only in the last element, such as snap/*.tmp", o.Unfinished)
	}
}

const needsView = "Rift cannot tell which node is the leader; add a view function to the client"

// members checks that the changes of members are complete.
func (r *reader) members(f *File, known []string) {
	m := f.Members
	missing := func(field, why string) {
		if !r.Has(field) {
			r.ErrorAt(r.Line("members"), field, "missing: %s", why)
		}
	}
	switch {
	case !f.Client.TellsLeader():
		r.Errorf("members", needsView)
	case m.Remove != nil && f.Kubernetes != nil:
		r.Errorf("members.remove", "not supported with kubernetes, where Rift does not start the nodes")
	case m.Remove != nil:
		missing("members.list", "Rift must list the members to see that a change was made")
	case m.Transfer == nil || m.Add != nil || m.Promote != nil || m.Refused != "":
		missing("members.remove", "members needs remove to replace members, or only transfer")
	}
	if m.Demote != nil {
		missing("members.promote", "Rift must give a demoted member its vote back")
	}
	if l := m.List; l.Each+l.ID+l.Learner != "" {
		missing("members.list.node", "each, id and learner describe JSON, in which Rift must find each member's node")
	}
	if m.Promote != nil && m.List.Node != "" {
		missing("members.list.learner", "Rift must see which members have no vote in order to promote them")
	}
	known = slices.Concat(known, slices.Sorted(maps.Keys(m.Env)))
	r.checkVariables("members.run", known, m.Run.Args...)
	r.checkScript(f, "members.run", m.Run, known)
	for _, name := range slices.Sorted(maps.Keys(m.Env)) {
		r.checkVariables(yamlconf.Join("members.env", name), known, m.Env[name])
	}
}

// actions are the fields that say what a step does.
var actions = slices.Concat(methods, []string{"call", "run", "query"})

// steps checks that each step does one thing, and uses only the known variables and those that
// earlier steps save.
func (r *reader) steps(f *File, at string, steps []Step, known []string) {
	several := r.Has(yamlconf.Join(at, "steps"))
	if several {
		r.forbid(at, yamlconf.Names(stepFields), "not allowed next to steps; move it into the step that it applies to")
	}
	for i, s := range steps {
		field := at
		if several {
			field = yamlconf.Index(yamlconf.Join(at, "steps"), i)
		}
		r.only(field, actions)
		r.call(field, s.HTTP)
		switch {
		case r.Failed(field) || r.FailedWithin(at):
		case s.HTTP.Path == "" && s.Run.IsZero() && s.Query == "":
			r.Errorf(field, "nothing to do: set one of %s", strings.Join(actions, ", "))
		case s.Query != "" && !f.Client.Protocol().Queries:
			r.Errorf(yamlconf.Join(field, "query"), "only supported with sql and redis; use a request or run")
		}
		texts := slices.Concat(s.Run.Args, []string{s.Query, s.HTTP.Path, s.HTTP.Body}, slices.Sorted(maps.Values(s.HTTP.Headers)))
		r.checkVariables(field, s.HTTP.withUnique(known), texts...)
		r.checkScript(f, field, s.Run, known)
		known = slices.Concat(known, slices.Sorted(maps.Keys(s.Save)))
	}
}
