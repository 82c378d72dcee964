// Hog retries in a loop on one processor, and logs every hundredth attempt, until Go's runtime lets
// another goroutine run.
package main

import (
	"fmt"
	"os"
	"runtime"
	"time"
)

var (
	live    []*[8]*byte
	garbage []*byte
)

func main() {
	runtime.GOMAXPROCS(1)
	for range 20_000 {
		live = append(live, new([8]*byte))
	}
	runtime.GC()                 // the first collection blocks
	time.Sleep(time.Millisecond) // from now on, each collection also polls the network
	go os.Exit(0)
	go retry() // the newest goroutine runs first
	select {}
}

func retry() {
	for n, start := 0, time.Now(); time.Since(start) < 200*time.Millisecond; n++ {
		if garbage = make([]*byte, 16); n%100 == 0 {
			fmt.Fprintln(os.Stderr, "attempt", n)
		}
	}
	os.Exit(1)
}
