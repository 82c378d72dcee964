package crashes

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

var update = flag.Bool("update", false, "rewrite the results in testdata")

// A scenario is the input of a case in testdata. Its keys are the fields' names in lower case.
type scenario struct {
	Names       any             // the anchors of names.yaml
	Store, File string          // the first lines of the system file, and further ones
	Options     runspec.Options // of the soak
	Workloads   []string
	Only        bool
	Use         []int // the indexes of the setups that are enumerated

	crashstate.Setup `yaml:",inline"`       // the record of the first setup
	Soak             crashstate.Enumeration // the rest of the record
	Result           Result
}

func newScenario() scenario {
	return scenario{
		Store:     "program: /bin/true\nport: 8080\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}",
		Options:   runspec.Options{Nodes: 1, Concurrency: "2n", Time: time.Minute, OpTimeout: time.Second},
		Workloads: []string{"register", "values"}, Use: []int{0}, Setup: crashstate.Setup{Recorded: true, Running: true},
		Result: Result{Number: 7, Run: &history.Run{}, Verdict: checker.Valid, Failure: "lost"},
	}
}

func (c scenario) setups(t *testing.T) []Setup {
	t.Helper()
	c.Options.System = filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(c.Options.System, []byte(c.Store+"\n"+c.File), 0o644); err != nil {
		t.Fatal(err)
	}
	setups, err := Setups(c.Options, c.Workloads, history.Simulated, c.Only)
	if err != nil {
		t.Fatal(err)
	}
	return setups
}

// planner returns one that continues the scenario's record, given all of its setups.
func (c scenario) planner(all []Setup) *Planner {
	var used []Setup
	c.Soak.Setups = slices.Insert(c.Soak.Setups, 0, c.Setup)
	for i, at := range c.Use {
		if used = append(used, all[at]); i < len(c.Soak.Setups) {
			c.Soak.Setups[i].Name = all[at].Name
		}
	}
	return NewPlanner(used, &c.Soak)
}

// questions has a function for each file in testdata, which prints the result of a case.
var questions = map[string]func(io.Writer, scenario, []Setup){
	"setups.txt": func(w io.Writer, c scenario, setups []Setup) {
		for _, s := range setups {
			fmt.Fprintf(w, "%s: rank %d, %v, roles %v, starts %t, %v\n%s", s.Name, s.rank, s.kinds, s.roles, s.starts, s.options.Set, nemesis.Text(s.admin))
		}
	},
	"order.txt": func(w io.Writer, c scenario, setups []Setup) {
		for _, task := range c.planner(setups).tasks() {
			what := "record " + task.record.Name
			if task.point != nil {
				what = fmt.Sprint(task.point.CrashPoint, " ", brief(task.state))
			}
			fmt.Fprintf(w, "rank %d, %s: %s\n", task.rank, task.cost, what)
		}
	},
	"next.txt": func(w io.Writer, c scenario, setups []Setup) { // it begins with the IDs of the states' faults
		p := c.planner(setups)
		run, _ := p.Next()
		for _, point := range p.record.Points() {
			for _, s := range point.States {
				fmt.Fprint(w, s.Planned, " ")
			}
		}
		fmt.Fprintf(w, "planned: %d states, time %s, narrowing %t\n%s", run.States, run.Options.Time, len(p.tasks()) > 0 && p.tasks()[0].narrows(), run.Options.Plan)
	},
	"learn.txt": func(w io.Writer, c scenario, setups []Setup) {
		p := c.planner(setups)
		p.Learn(c.Result)
		fmt.Fprintln(w, brief(p.record))
	},
}

// The parts of JSON that brief leaves out, and those that begin a line.
var (
	clutter = regexp.MustCompile(`"\w+":(""|0|"0s"|"one"),|"`)
	layout  = strings.NewReplacer("{name:", "\n{name:", "{when:", "\n  {when:", "{kind:", "\n    {kind:", "{path:", "\n  {path:", ", ", ", ", ",", ", ")
)

func brief(v any) string {
	text, _ := json.Marshal(v)
	return strings.TrimSpace(strings.ReplaceAll(layout.Replace(clutter.ReplaceAllString(string(text), "")), " \n", "\n"))
}

// TestRules runs the cases in testdata. Each has a comment that states a rule of the planner, a
// scenario in YAML, a line of dashes, and the result.
func TestRules(t *testing.T) {
	setups := make(map[string][]Setup) // most cases have the same
	for file, ask := range questions {
		path := filepath.Join("testdata", file)
		names, namesErr := os.ReadFile(filepath.Join("testdata", "names.yaml"))
		text, err := os.ReadFile(path)
		if err := cmp.Or(namesErr, err); err != nil {
			t.Fatal(err)
		}
		var updated []string
		for one := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
			input, want, _ := strings.Cut(one, "\n----")
			c, in, got := newScenario(), yaml.NewDecoder(strings.NewReader(string(names)+input)), new(strings.Builder)
			in.KnownFields(true)
			if err := in.Decode(&c); err != nil {
				t.Fatalf("%s:\n%s\n%v", path, input, err)
			}
			store := fmt.Sprint(c.Store, c.File, c.Options, c.Workloads, c.Only)
			if setups[store] == nil {
				setups[store] = c.setups(t)
			}
			if ask(got, c, setups[store]); strings.TrimSpace(got.String()) != strings.TrimSpace(want) && !*update {
				t.Errorf("%s:\n%s\n---- got\n%s", path, one, got)
			}
			updated = append(updated, input+"\n----\n"+got.String())
		}
		if *update {
			if err := history.WriteFile(path, []byte(strings.Join(updated, "\n"))); err != nil {
				t.Fatal(err)
			}
		}
	}
}
