//go:build linux

// Command cost measures the CPU time of a soak's trials, beside that of the same work without Rift:
//
//	cost [-only REGEXP] RIFT [EARLIER_RIFT]
//
// It exits with 1 if the first program exceeds a limit. It needs cc, go, sqlite3, and Debian's
// python3 with pytest.
package main

import (
	"embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"rift/internal/base/lists"
)

var (
	only   = flag.String("only", "", "a regular expression for the names of the rows")
	budget = flag.Duration("time", 10*time.Second, "how long each soak of schedules runs")
)

//go:embed testdata
var sources embed.FS

const build = `cd testdata; mv * ..; cd ..
	cc -pthread -o counter counter.c; cc -o appends appends.c
	go test -vet=off -c -o counter.test counter_test.go; go build -o journal journal.go
	sqlite3 orders.db 'create table orders(id)'`

func main() {
	log.SetFlags(0)
	if flag.Parse(); flag.NArg() == 0 {
		log.Fatal("usage: cost [-only REGEXP] RIFT [EARLIER_RIFT]")
	}
	if err := run(flag.Args()); err != nil {
		log.Fatal("cost: ", err)
	}
}

func run(builds []string) error {
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "rift-cost-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(dir, sources); err != nil {
		return err
	}
	if out, err := exec.Command("sh", "-ec", `cd "$0"; `+build, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("build the programs: %w: %s", err, out)
	}
	fmt.Printf("| Trial | Peer, ms | Limit | `%s` |\n|---|--:|--:|%s\n",
		strings.Join(lists.Map(builds, filepath.Base), "` | `"), strings.Repeat("--:|", len(builds)))
	for _, r := range rows {
		if wanted.MatchString(r.name) {
			err = errors.Join(err, r.print(&meter{dir: dir}, builds))
		}
	}
	return err
}

// print measures a row with each build, and prints it.
func (r row) print(m *meter, builds []string) (err error) {
	var line string
	for i, build := range builds {
		m.rift, _ = filepath.Abs(build) // running it reports an error
		before := r.peer(m)
		own := r.trial(m)
		peer := (before + r.peer(m)) / 2
		if m.err != nil {
			return fmt.Errorf("%s: %w", r.name, m.err)
		}
		ratio := own.Seconds() / peer.Seconds()
		if i == 0 {
			line = fmt.Sprintf("| %s | %.1f | %g× |", r.name, 1000*peer.Seconds(), r.limit)
		}
		if line += fmt.Sprintf(" %.1f× |", ratio); i == 0 && ratio > r.limit {
			err = fmt.Errorf("%s exceeds its limit", r.name)
		}
	}
	fmt.Println(line)
	return err
}
