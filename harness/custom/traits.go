package custom

import (
	"bytes"
	"os"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
	"rift/nemesis"
)

var _ interface {
	harness.Isolated
	harness.Ported
	harness.Roled
} = (*System)(nil)

// Traits returns the traits that the system file declares.
func (s *System) Traits() harness.Traits {
	limit, why := s.MostNodes()
	return harness.Traits{
		Options:        s.Options(),
		MaxNodes:       limit,
		MaxNodesReason: why,
		Cluster:        s.Cluster(),
		SetupTime:      s.SetupTime(),
		Abilities:      s.Abilities(),
		FatalLines:     s.FatalLines(),
		StopLines:      s.file.Stops,
		VersionLine:    s.file.VersionLine,
		Invariants:     s.invariants(),
		ViewFields:     s.viewFields(),
		Design:         s.file.Design,
		MustHit:        s.MustHit(),
	}
}

// invariants returns where the system shows its elections. The built-in clients report other terms:
// a timeline, a number of the membership, or the term of etcd's last applied entry.
func (s *System) invariants() history.Invariants {
	i := s.file.Invariants
	if s.file.Client.SQL != nil || s.file.Client.Etcd != nil {
		i.Terms = history.OtherTerms
	}
	return i
}

// viewFields returns the fields for which the system file's view request has a path.
func (s *System) viewFields() (fields []history.ViewField) {
	q := s.file.Client.HTTP[view]
	for field, path := range map[history.ViewField]string{
		history.LeaderField: q.Value, history.TermField: q.Term, history.RevisionField: q.Revision, history.HashField: q.Hash,
	} {
		if path != "" {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// Survives returns the guarantees in the system file. A durable store survives power failures,
// on the disk models that it supports.
func (s *System) Survives(t history.Test) (within time.Duration, kinds []string) {
	kinds = slices.Clone(s.file.Survives)
	if s.file.Recovery > 0 {
		kinds = append(kinds, s.adminKinds()...)
	}
	if slices.Equal(s.file.Survives, nemesis.Harmless()) {
		kinds = append(kinds, s.file.ObjectKinds()...)
	}
	if s.file.IsDurable(t.Options) && s.supports(t.Disk) {
		kinds = append(kinds, "power")
	}
	return s.file.Recovery, kinds
}

// Unpromised returns the classes of faults, such as "power", for which the system file promises
// nothing with the options of a test.
func (s *System) Unpromised(t history.Test) []string {
	return lists.Strings(s.file.UnpromisedWith(t.Options).List())
}

// supports reports whether the store must survive power failures on a disk model. The strict one
// guarantees less than real file systems do, so it counts only if the file lists it.
func (s *System) supports(disk string) bool {
	return disk != "strict" || slices.Contains(s.file.Vary.Disk, disk)
}

// Restarts returns the kinds of fault after which the nodes must be able to restart. By default
// these are power failures and the faults that can damage no files. A failed write can.
func (s *System) Restarts(t history.Test) []string {
	_, kinds := s.Survives(t)
	if len(s.file.Survives) == 0 || slices.Equal(s.file.Survives, nemesis.Harmless()) {
		kinds = slices.Concat(nemesis.Harmless(), hindering, s.file.ObjectKinds(), kinds)
	}
	kinds = append(kinds, s.adminKinds()...)
	if s.file.Durable == "" && s.supports(t.Disk) {
		kinds = append(slices.Clone(kinds), "power")
	}
	return slices.Compact(slices.Sorted(slices.Values(kinds)))
}

// hindering lists faults that may keep a store from recovering in time, but damage no files.
var hindering = []string{"corrupt", "clock", "cpu", "memory", "files", "disk-slow"}

// Isolation returns the isolation level that the system file guarantees.
func (s *System) Isolation(history.Test) string { return s.file.Promises }

// databaseSetupTime lets a database create its files, even on a busy machine.
const databaseSetupTime = 3 * time.Minute

// SetupTime returns the time limit for forming the cluster, or 0 for the default.
func (s *System) SetupTime() time.Duration {
	if s.file.SetupTime == 0 && (s.file.Client.SQL != nil || s.file.HasOwnWorkload()) {
		return databaseSetupTime
	}
	return s.file.SetupTime
}

// FatalLines returns the patterns of lines that no node may log, or nil for the default ones.
func (s *System) FatalLines() []string { return s.file.Fatal }

// PeerPort returns the port for traffic between nodes.
func (s *System) PeerPort() uint16 { return s.roleNamed(s.file.Clients).Ports.Peer }

// PeerPortOf returns the peer port of n.
func (s *System) PeerPortOf(n harness.Node) uint16 { return s.ports(n).Peer }

// ClientPortOf returns the client port of n.
func (s *System) ClientPortOf(n harness.Node) uint16 { return s.ports(n).Client }

// Cluster returns "kubernetes" if the nodes are pods, and "local" if a node needs more of this
// machine than its program: a script's interpreter and modules, or the files beside it.
func (s *System) Cluster() string {
	if s.file.Kubernetes != nil {
		return history.Kubernetes
	}
	if slices.ContainsFunc(s.file.Roles, func(r systemfile.Role) bool { return isScript(r.Program) }) || s.file.UsesProgramDir() {
		return "local"
	}
	return ""
}

// isScript reports whether a file starts with "#!".
func isScript(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start := make([]byte, 2)
	_, err = f.Read(start)
	return err == nil && bytes.Equal(start, []byte("#!"))
}
