// Command disk listens, and uses its disk all the time: it syncs a file in the folder that is its
// first argument, and reads it again, until that fails. Tests of faults run it as a node.
package main

import (
	"log"
	"net"
	"os"
	"path/filepath"
	"time"
)

func main() {
	go func() { log.Fatal(use(os.Args[1])) }()
	listener, err := net.Listen("tcp4", ":7000")
	if err != nil {
		log.Fatal(err)
	}
	for {
		c, err := listener.Accept()
		if err != nil {
			time.Sleep(10 * time.Millisecond) // no file may be left for it
			continue
		}
		c.Close()
	}
}

func use(dir string) error {
	f, err := os.OpenFile(filepath.Join(dir, "file"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	for interval := time.NewTicker(20 * time.Millisecond); ; <-interval.C {
		if _, err := f.WriteAt([]byte("written"), 0); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		if _, err := f.ReadAt(make([]byte, 7), 0); err != nil {
			return err
		}
	}
}
