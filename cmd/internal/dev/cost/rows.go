//go:build linux

package main

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// A row compares the CPU time of a kind of trial with that of a peer.
type row struct {
	name        string
	limit       float64 // of their ratio
	trial, peer func(*meter) time.Duration
}

var (
	insert = []string{"sqlite3", "orders.db", "pragma synchronous=extra; insert into orders values(7); select 'committed'"}
	verify = `n=$(grep -c committed); [ "$(sqlite3 orders.db "select count(*) >= $n from orders; pragma quick_check")" = "1` + "\nok\" ]"
)

var rows = []row{
	schedule("C", 8, "./counter"),
	schedule("Go", 4.5, "./counter.test"),
	schedule("Python", 4, "/usr/bin/python3", "test_counter.py"),
	schedule("pytest", 1.5, "/usr/bin/python3", "-m", "pytest", "-q", "test_counter.py"),
	{
		name: "Crash state of `sqlite3`", limit: 4,
		trial: func(m *meter) time.Duration { return m.eachRun(append([]string{"--check", verify, "--"}, insert...)) },
		peer:  func(m *meter) time.Duration { return m.native(insert...) + m.native("sh", "-c", verify) },
	},
	{name: "Crash state of a store", limit: 12, trial: storeState, peer: storeRecovery},
	{name: "All states of 400 file calls, beside 40", limit: 15, trial: appends("200"), peer: appends("20")},
}

func schedule(language string, limit float64, command ...string) row {
	return row{
		name: "Schedule, " + language, limit: limit,
		trial: func(m *meter) time.Duration { return m.eachRun(append([]string{"--"}, command...)) },
		peer:  func(m *meter) time.Duration { return m.native(command...) },
	}
}

// appends returns the measure of a whole soak of some synced appends.
func appends(records string) func(*meter) time.Duration {
	return func(m *meter) time.Duration {
		took, _ := m.soak("--time", "1h", "--check", "exec ./appends", "--", "./appends", records)
		return took
	}
}

// storeState measures a whole enumeration, with its recordings, for each of its states.
func storeState(m *meter) time.Duration {
	took, record := m.soak("journal.yaml", "--cluster", "sim", "--crash-states", "--disk", "ext4")
	return took / time.Duration(max(1, record.Enumeration.Counts().Tried()))
}

// storeRecovery measures a start of the store, twenty reads and a write, with their client.
func storeRecovery(m *meter) time.Duration {
	const keys = 20
	return median(func(round int) time.Duration {
		store, began := m.command("./journal", "127.0.0.1:0", m.dir), ownTime()
		out, err := store.StdoutPipe()
		if m.err = cmp.Or(m.err, err, store.Start()); store.Process == nil {
			return 0
		}
		address, _ := bufio.NewReader(out).ReadString('\n') // the requests report an error
		for i := range keys + 1 {
			url := fmt.Sprint("http://", strings.TrimSpace(address), "/", i)
			var response *http.Response
			if i == keys || round == 0 {
				response, err = http.Post(url, "text/plain", strings.NewReader("1"))
			} else {
				response, err = http.Get(url)
			}
			if m.err = cmp.Or(m.err, err); err == nil {
				_, _ = io.Copy(io.Discard, response.Body) // so that its connection is used again
				response.Body.Close()
			}
		}
		_, _ = store.Process.Kill(), store.Wait()
		return ownTime() - began + timeOf(store)
	})
}
