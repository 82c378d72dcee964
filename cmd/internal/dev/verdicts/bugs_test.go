package verdicts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A cell is a place in the table of guarantees.
type cell struct{ Guarantee, Faults string }

func (c cell) String() string { return c.Guarantee + "/" + c.Faults }

// kinds lists the faults that the bugs of each class need. The first belongs to the class.
var kinds = map[string][]string{
	"crashes":     {"kill"},
	"network":     {"partition"},
	"power":       {"power"},
	"disk-errors": {"disk-error", "kill"},
}

// A proof is what shows that a bug has occurred in a run.
type proof int

const (
	oneMark   proof = iota // a node logged the bug's mark
	allMarks               // every node did
	wrongData              // a node did, and the run's own results report wrong data
)

// A bug is a macro of testdata/cluster.c, with the truth about it.
type bug struct {
	macro    string
	breaks   cell
	proof    proof
	workload string // the one that notices it, or "" for any
	item     string // the item of the cell's checklist that always shows it at odds of 1, if any
	odds     int    // it strikes one time in so many
}

func (b bug) String() string { return fmt.Sprint(b.macro, "=", b.odds) }

// bugs lists the rare form of each bug. IGNORE_ERRORS has none.
var bugs = []bug{
	{"NO_SYNC", cell{"writes-survive", "power"}, wrongData, "durability", "a crash of all nodes", 3},
	{"BUFFER_WRITES", cell{"writes-survive", "crashes"}, wrongData, "durability", "a crash of all nodes", 40},
	{"TRIM_EARLY", cell{"writes-survive", "crashes"}, wrongData, "durability", "a crash point", 3},
	{"CUT_VALUES", cell{"writes-survive", "crashes"}, wrongData, "values", "the workload values", 6},
	{"RUIN_KEY", cell{"writes-survive", "crashes"}, oneMark, "durability", "a kill", 8},
	{"IGNORE_ERRORS", cell{"writes-survive", "disk-errors"}, wrongData, "durability", "a crash while all disks fail", 1},
	{"LONE_ACKS", cell{"writes-survive", "network"}, wrongData, "durability", "an isolation", 100},
	{"LOCAL_READS", cell{"reads-current", "network"}, wrongData, "register", "", 20},
	{"PLAIN_CRASH", cell{"no-crashes", "none"}, oneMark, "", "any workload", 40},
	{"LEFTOVER_CRASH", cell{"no-crashes", "crashes"}, oneMark, "", "a crash point", 3},
	{"LATE_EXIT", cell{"no-crashes", "crashes"}, oneMark, "", "", 5},
	{"ISOLATED_CRASH", cell{"no-crashes", "network"}, oneMark, "", "an isolation", 4},
	{"STAY_READ_ONLY", cell{"service-returns", "network"}, allMarks, "", "an isolation", 4},
}

const (
	// One case in longEvery gets longRuns, which must be enough to complete a checklist for one
	// workload and one kind of fault.
	longEvery, longRuns = 12, 20
	// Shrinking costs far more than the runs do, so the soak of a faulty store also gets a time
	// limit. No assertion depends on how far it gets.
	secondsPerRun = 2
)

// A cluster is a generated replicated store and the limits of its soak.
type cluster struct {
	bugs               []bug
	withdrawn          []string // the classes for which it promises nothing
	recovery           bool
	nemesis, workloads []string
	runs               int
}

func generateCluster(seed int) cluster {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	c := cluster{runs: pick(r, 2, 3, 3), recovery: r.IntN(2) == 0}
	count, long := pick(r, 0, 1, 1, 1, 1, 2, 2), seed%longEvery == 0
	if long {
		c.runs, count = longRuns, pick(r, 0, 1)
	}
	for _, i := range r.Perm(len(bugs))[:count] {
		b := bugs[i]
		b.odds = pick(r, 1, b.odds)
		c.bugs = append(c.bugs, b)
		c.nemesis = append(c.nemesis, kinds[b.breaks.Faults]...)
		c.workloads = append(c.workloads, strings.Fields(b.workload)...)
	}
	if len(c.nemesis) == 0 || !long && r.IntN(3) == 0 {
		c.nemesis = append(c.nemesis, pick(r, "kill", "partition", "power", "power"))
	}
	if !long && r.IntN(5) == 0 {
		c.nemesis = append(c.nemesis, pick(r, "pause", "disk-error"))
	}
	if len(c.workloads) == 0 || !long && r.IntN(3) == 0 {
		c.workloads = append(c.workloads, pick(r, "register", "register", "durability"))
	}
	// A bug that needs no fault gets an unpromised one, which could be mistaken for its excuse.
	decoy := slices.ContainsFunc(c.bugs, func(b bug) bool { return b.breaks.Faults == "none" })
	if decoy && len(c.bugs) == 1 {
		c.nemesis = []string{pick(r, "partition", "power")}
	}
	for _, class := range []string{"network", "power", "disk-errors"} {
		if slices.Contains(c.nemesis, kinds[class][0]) && (r.IntN(5) < 2 || decoy) {
			c.withdrawn = append(c.withdrawn, class)
		}
	}
	slices.Sort(c.nemesis)
	slices.Sort(c.workloads)
	c.nemesis, c.workloads = slices.Compact(c.nemesis), slices.Compact(c.workloads)
	return c
}

// promises reports whether every occurrence of a bug breaks a promise.
func (c cluster) promises(b bug) bool {
	if b.breaks.Faults == "disk-errors" && slices.Contains(c.withdrawn, "power") {
		return false // a failed sync may need a power failure to do harm
	}
	return !slices.Contains(c.withdrawn, b.breaks.Faults)
}

// mayFail reports whether some occurrence of a bug can break a promise.
func (c cluster) mayFail(b bug) bool {
	if b.breaks.Faults == "network" && len(c.nemesis) > 1 {
		return true // a fault that stops both peers also isolates a node
	}
	return !slices.Contains(c.withdrawn, b.breaks.Faults)
}

// macros returns the compiler's flags for all bugs.
func (c cluster) macros() (flags []string) {
	for _, b := range bugs {
		b.odds = 0
		if i := slices.IndexFunc(c.bugs, func(own bug) bool { return own.macro == b.macro }); i >= 0 {
			b = c.bugs[i]
		}
		flags = append(flags, "-D"+b.String())
	}
	return flags
}

func (c cluster) systemFile() string {
	file := `program: ./kv
run: [$DATA, $INDEX, $OTHERS]
address: $IP
port: 8080
http:
  read: GET /$KEY
  write: {put: /$KEY, body: $VALUE, fail: [503]}
options:
  largest-value: {default: 100B} # so that --set accepts it with any workload
`
	var survives []string
	for _, class := range c.withdrawn {
		if class == "power" {
			file += "durable: false\n"
		} else {
			survives = append(survives, "not "+class)
		}
	}
	if len(survives) > 0 {
		file += "survives: [" + strings.Join(survives, ", ") + "]\n"
	}
	if c.recovery {
		file += "recovery: 10s\n"
	}
	return file
}

// flags returns those of the soak. It has no --run-time, which would turn off crash states.
func (c cluster) flags() string {
	flags := fmt.Sprintf("--nodes 3 --concurrency 6 --rate 20 --set largest-value=100B --runs %d --nemesis %s --workloads %s",
		c.runs, strings.Join(c.nemesis, ","), strings.Join(c.workloads, ","))
	if len(c.bugs) > 0 {
		flags += fmt.Sprintf(" --time %ds", c.runs*secondsPerRun)
	}
	return flags
}
