// Command rift-nats runs the NATS server with the configuration in its argument.
package main

import (
	"log"
	"os"

	"github.com/nats-io/nats-server/v2/server"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: rift-nats CONFIGURATION")
	}
	options := new(server.Options)
	if err := options.ProcessConfigString(os.Args[1]); err != nil {
		log.Fatal(err)
	}
	if len(options.Routes) == 0 { // JetStream does not start in a cluster of one
		options.Cluster = server.ClusterOpts{}
	}
	s, err := server.NewServer(options)
	if err != nil {
		log.Fatal(err)
	}
	s.ConfigureLogger()
	s.Start()
	s.WaitForShutdown()
}
