package system

import (
	"context"
	"fmt"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
)

// redisPort is the port on which a redis node serves.
const redisPort = 6379

// Redis is one unmodified redis server with an append-only file.
type Redis struct {
	// path of redis-server; empty: the one from `make systems`, or else the installed one
	Bin string
	// of a server that Launch has not started: its port; 0: redis' own
	Port     uint16
	Password string // empty: none is asked for
}

// Name returns "redis".
func (Redis) Name() string { return "redis" }

// Doc returns a description for `rift list`.
func (Redis) Doc() string { return "redis, unmodified: one node with an append-only file" }

// Functions returns what the client can do.
func (Redis) Functions() []string {
	return []string{"read", "write", "cas", "add", "list", "txn", "increment", "generate", "enqueue", "dequeue", "drain"}
}

// Bugs returns none.
func (Redis) Bugs() []harness.Bug { return nil }

// Options returns redis's options.
func (Redis) Options() []history.Option {
	return []history.Option{{
		Name: "appendfsync", Usual: "everysec", Allowed: []string{"everysec", "always", "no"},
		Doc: "when acknowledged writes are made durable; with the default, a power failure loses up to about a second of them",
	}}
}

// MostNodes returns one. Replicas of redis do not acknowledge writes, so redis promises nothing
// about their data.
func (Redis) MostNodes() (limit int, why string) {
	return 1, "redis is tested as one server; its replication promises nothing"
}

// PeerPort returns the port on which redis serves. It has no peers.
func (Redis) PeerPort() uint16 { return redisPort }

// Launch returns how to start the server. It keeps its append-only file in the data folder, and
// takes no snapshots.
func (s Redis) Launch(n harness.Node, _ []harness.Node, t history.Test) (harness.Launch, error) {
	program, root, err := packaged(s.Name(), "redis-server", s.Bin)
	if err != nil {
		return harness.Launch{}, err
	}
	return harness.Launch{Program: program, Root: root, Args: []string{
		"--bind", n.IP.String(), "--port", fmt.Sprint(redisPort), "--protected-mode", "no", "--dir", n.Data,
		"--appendonly", "yes", "--appendfsync", optionOf(s, t, "appendfsync"), "--save", "",
	}}, nil
}

// Form waits until the server answers. While it reads its file, it does not.
func (s Redis) Form(ctx context.Context, all []harness.Node) error {
	return form(ctx, func(ctx context.Context) string {
		for _, n := range all {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if _, err := s.View(ctx, n); err != nil {
				return fmt.Sprintf("%s does not serve: %v", n.Name, err)
			}
		}
		return ""
	})
}

// View asks whether the server serves. If it does, it is its own leader.
func (s Redis) View(ctx context.Context, n harness.Node) (history.View, error) {
	c := s.client(n)
	defer c.Close()
	if _, err := c.call(ctx, "PING"); err != nil {
		return history.View{}, err
	}
	return history.View{Node: n.Name, State: harness.StateLeader, Leader: n.Name, Voters: []string{n.Name}}, nil
}

// Describe returns redis's version.
func (s Redis) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	c := s.client(n)
	defer c.Close()
	about, err := textOf(c.call(ctx, "INFO", "server"))
	if err != nil {
		return nil, fmt.Errorf("version of %s: %w", n.Name, err)
	}
	for line := range strings.Lines(about) {
		if version, ok := strings.CutPrefix(strings.TrimSpace(line), "redis_version:"); ok {
			return map[string]string{s.Name(): version}, nil
		}
	}
	return nil, fmt.Errorf("version of %s: its answer has none", n.Name)
}
