package custom

import (
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
)

var _ interface {
	harness.Isolated
	harness.Logged
	harness.Ported
	harness.Patient
	harness.Roled
} = (*System)(nil)

// Survives returns what the file promises. A durable store survives power failures, except on a
// disk that is stricter than the file systems that stores are made for.
func (s *System) Survives(t history.Test) (within time.Duration, kinds []string) {
	option, value, depends := strings.Cut(s.file.Durable, "=")
	durable := s.file.Durable == "true" || depends && s.options(t)[option] == value
	if durable && t.Disk != "strict" {
		return s.file.Recovery, append(slices.Clone(s.file.Survives), "power")
	}
	return s.file.Recovery, s.file.Survives
}

// Isolation returns the level that the file promises for transactions.
func (s *System) Isolation(history.Test) string { return s.file.Promises }

// databaseSetupTime is enough for a database to make its files, also on a busy machine.
const databaseSetupTime = 3 * time.Minute

// SetupTime returns the time in which the cluster must have formed; 0: the default.
func (s *System) SetupTime() time.Duration {
	if s.file.SetupTime == 0 && s.file.Client.SQL != nil {
		return databaseSetupTime
	}
	return s.file.SetupTime
}

// FatalLines returns the patterns of lines that no node may log. What PostgreSQL calls FATAL ends
// one connection; an error that ends the server is a PANIC.
func (s *System) FatalLines() []string {
	if sql := s.file.Client.SQL; s.file.Fatal == nil && sql != nil && sql.Protocol == "postgres" {
		return []string{"PANIC:"}
	}
	return s.file.Fatal
}

// PeerPort returns the port on which nodes answer each other.
func (s *System) PeerPort() uint16 { return s.roleNamed(s.file.Clients).Ports.Peer }

// PeerPortOf returns the port on which a node answers its peers.
func (s *System) PeerPortOf(n harness.Node) uint16 { return s.ports(n).Peer }

// ClientPortOf returns the port on which a node serves.
func (s *System) ClientPortOf(n harness.Node) uint16 { return s.ports(n).Client }
