// Command rift-nats runs the NATS server with the configuration in its argument.
package main

import (
	"errors"
	"log"
	"os"

	"github.com/nats-io/nats-server/v2/server"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: rift-nats CONFIGURATION")
	}
	options := new(server.Options)
	if err := configure(options, os.Args[1]); err != nil {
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

// configure parses a configuration. Releases before 2.11 can only read it from a file.
func configure(options *server.Options, config string) error {
	if o, ok := any(options).(interface{ ProcessConfigString(string) error }); ok {
		return o.ProcessConfigString(config)
	}
	f, err := os.CreateTemp("", "nats-*.conf")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(config)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return options.ProcessConfigFile(f.Name())
}
