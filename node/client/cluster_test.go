package client_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"rift/node"
	"rift/node/client"
	"rift/node/internal/nodetest"
	"rift/node/rpc"
)

// A cluster has nodes in this process, which keep all data in memory.
type cluster struct {
	testing.TB
	stops     []func() error
	addresses []string
	logs      string // directory of the audit logs; "": none
}

func newCluster(t *testing.T, size int) *cluster {
	t.Helper()
	return newClusterWith(t, size, client.Options{}, func(*node.Config) {})
}

// newClusterWith starts nodes whose configuration tune may change. It waits until a client with the
// given options sees that all are members.
func newClusterWith(t testing.TB, size int, o client.Options, tune func(*node.Config)) *cluster {
	t.Helper()
	c := &cluster{TB: t}
	for i := range size {
		config := node.DefaultConfig()
		config.ID, config.InMemory = fmt.Sprint("n", i+1), true
		config.HTTPAddr, config.RaftAddr = "127.0.0.1:0", "127.0.0.1:0"
		config.HeartbeatTimeout, config.ElectionTimeout, config.LeaseTimeout = 300*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond
		if i > 0 {
			config.Join = c.addresses[:1]
		}
		tune(&config)
		n, err := node.Start(config, node.LocalHost(), slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			nodetest.Found(t, n.Init)
		}
		stop := sync.OnceValue(n.Shutdown)
		t.Cleanup(func() {
			if err := stop(); err != nil {
				t.Error(err)
			}
		})
		c.stops, c.addresses = append(c.stops, stop), append(c.addresses, n.HTTPAddr())
	}
	c.await(o, func(k *client.Client) bool {
		members, err := k.Members(t.Context())
		return err == nil && len(members) == size && !slices.ContainsFunc(members, func(m *rpc.Peer) bool { return !m.Voter || m.Address == "" })
	})
	return c
}

// client returns a client that knows the given addresses.
func (c *cluster) client(addresses ...string) *client.Client {
	c.Helper()
	return c.clientWith(client.Options{Endpoints: addresses})
}

// clientWith returns a client. By default, it knows all nodes.
func (c *cluster) clientWith(o client.Options) *client.Client {
	c.Helper()
	o.Timeout = 20 * time.Second
	if o.Endpoints == nil {
		o.Endpoints = c.addresses
	}
	k, err := client.New(o)
	if err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() { k.Close() })
	return k
}

// await calls done with a client until it returns true.
func (c *cluster) await(o client.Options, done func(*client.Client) bool) {
	c.Helper()
	k := c.clientWith(o)
	for deadline := time.Now().Add(time.Minute); !done(k); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.Fatal("the cluster did not get into the wanted state in time")
		}
	}
}

// codeOf returns the code of an error, and whether it is definite.
func codeOf(err error) (code string, definite bool) {
	e := new(client.Error)
	if !errors.As(err, &e) {
		return fmt.Sprint(err), false
	}
	return e.Code, e.Definite
}
