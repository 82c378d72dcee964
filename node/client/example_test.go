package client_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"time"

	"rift/node"
	"rift/node/client"
)

// This example starts a single node in memory, writes a key and reads it back.
func Example() {
	config := node.DefaultConfig()
	config.ID, config.InMemory = "n1", true
	config.HTTPAddr, config.RaftAddr = "127.0.0.1:0", "127.0.0.1:0"
	n, err := node.Start(config, node.LocalHost(), slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}
	defer n.Shutdown()
	ctx := context.Background()
	if _, err := n.Init(ctx); err != nil { // once in the life of a cluster
		log.Fatal(err)
	}

	// The client waits for the node to elect itself.
	c, err := client.New(client.Options{Endpoints: []string{n.HTTPAddr()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	revision, err := c.Put(ctx, "city", []byte("Paris"))
	if err != nil {
		log.Fatal(err)
	}
	city, err := c.Get(ctx, "city")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s at revision %d\n", city.Value, revision)
	// Output: Paris at revision 1
}
