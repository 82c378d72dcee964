// This program prints the results of functions that have something for each operator.
package main

import (
	"errors"
	"fmt"
	"log"
	"runtime"
	"sync"
)

var (
	mu    sync.Mutex
	calls string
)

func grants(term, current int, voted bool) bool {
	if term < current {
		return false
	}
	return term > current || !voted
}

func step(name string) error {
	calls += name
	return nil
}

func save() error {
	mu.Lock()
	step(
		"w",
	)
	if err := step("s"); err != nil {
		return errors.Join(err)
	}
	mu.Unlock()
	return nil
}

func count(limit int) (n int) {
	for range 3 {
		switch {
		case n == limit:
		default:
			n++
		}
	}
	if n > 100 {
		log.Print("many")
	}
	return n
}

type name int

func (n name) String() string {
	if n < 0 {
		return "none"
	}
	return "some"
}

func main() {
	err := save()
	_, _, line, _ := runtime.Caller(0)
	out := fmt.Sprintln(grants(1, 2, false), grants(2, 2, false), grants(2, 2, true), grants(3, 2, true), calls, count(2), err, line)
	defer fmt.Print(out)
}
