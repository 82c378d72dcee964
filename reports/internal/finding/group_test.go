package finding

import (
	"fmt"
	"strings"
	"testing"

	"rift/harness/history"
)

// failure returns a failure from its symptom and its faults, each written as CLASS[@DURING][:LOST].
func failure(symptom string, faults ...string) Failure {
	f := Parse(symptom, "", nil)[0]
	f.Nodes = 1
	for _, text := range faults {
		var x Fault
		text, lost, hasLost := strings.Cut(text, ":")
		if x.Class, x.During, _ = strings.Cut(text, "@"); hasLost {
			x.Lost = []string{lost}
		}
		f.Faults = append(f.Faults, x)
	}
	return f
}

func shrunk(symptom string, faults ...string) Failure {
	f := failure(symptom, faults...)
	f.Shrunk, f.Minimal = Itself, true
	return f
}

func with(f Failure, change func(*Failure)) Failure {
	change(&f)
	return f
}

func TestFailuresAreGroupedByCause(t *testing.T) {
	const lost, stale, corrupt, missing = "set (lost)", "linearizable (stale-read)", `recovery (no-restart), "corrupt"`, `recovery (no-restart), "missing"`
	panicIn := func(function string) Failure {
		return with(failure(`node-logs (panic), "nil"`, crash), func(f *Failure) { f.Function = function })
	}
	tornAt := func(point, function string) Failure {
		f := shrunk(`node-logs (panic), "nil"`, "torn-write@start:db")
		f.Function, f.Faults[0].Point = function, point
		return f
	}
	heldIn := func(function string) Failure {
		return with(shrunk(stale), func(f *Failure) { f.Held = []string{function} })
	}
	for name, c := range map[string]struct {
		failures []Failure
		want     string
	}{
		"any checker sees what a crash has lost": {[]Failure{shrunk(lost, power), shrunk(stale, power), shrunk("changes (missed)", power)}, "[0 1 2]"},
		"other faults":                           {[]Failure{shrunk(lost, power), shrunk(lost, crash), shrunk(lost, crash, "defrag")}, "[0][1][2]"},
		"other work":                             {[]Failure{shrunk(lost, "crash@rare"), shrunk(lost, "crash@recovery")}, "[0][1]"},
		"a shutdown is rare work":                {[]Failure{shrunk(lost, "crash@rare"), shrunk(lost, restart, "crash@rare"), shrunk(lost, stall, "crash@rare")}, "[0 1 2]"},
		"a cluster":                              {[]Failure{shrunk(lost, crash), with(shrunk(lost, crash), func(f *Failure) { f.Nodes = 3 })}, "[0][1]"},
		"without faults":                         {[]Failure{shrunk(lost), shrunk(stale), shrunk("changes (early)"), shrunk("changes (missed)")}, "[0 1][2][3]"},
		"races":                                  {[]Failure{heldIn("get"), heldIn("put"), heldIn("get")}, "[0 2][1]"},
		"stacks":                                 {[]Failure{panicIn("get"), panicIn("put"), panicIn("get")}, "[0 2][1]"},
		"stacks after one loss":                  {[]Failure{tornAt("sync", "open"), tornAt("rename", "scan"), tornAt("sync", "read")}, "[0 2][1]"},
		"errors":                                 {[]Failure{shrunk(corrupt, "power@start:a"), shrunk(corrupt, "torn-write@rare:b"), shrunk(missing, "power:c")}, "[0 1][2]"},
		"one error, two causes":                  {[]Failure{shrunk(corrupt, power), shrunk(corrupt, crash), shrunk(corrupt, failedSync, power)}, "[0][1][2]"},
		"a failed sync does any damage":          {[]Failure{shrunk(lost, failedSync, power), shrunk(corrupt, "failed-sync@rare", power)}, "[0 1]"},
		"the same file is lost":                  {[]Failure{shrunk(corrupt, "torn-write:log"), shrunk(lost, "power:log"), shrunk(missing, "power:log")}, "[1 0 2]"},
		"the same file is lost in an admin operation": {
			[]Failure{
				shrunk(corrupt, "compact", "torn-write@rare:list"), shrunk(missing, "compact", "power@rare:list"),
				shrunk(missing, "compact", "power@rare:list", failedSync),
			},
			"[0 1][2]",
		},
		"not shrunk": {
			[]Failure{
				shrunk(lost, "crash@rare"), shrunk(corrupt, "power@rare"),
				failure(stale, network, "power@rare"), failure(corrupt, "power@start", crash), failure(lost, power), failure(stale, power), failure(stale, network),
			},
			"[0 2][1 3][4 5][6]",
		},
	} {
		got := ""
		for _, f := range Group(c.failures) {
			got += fmt.Sprint(f.Members)
			if known := f.Example.Minimal || f.Example.Function != ""; known != IDPattern.MatchString(f.ID) {
				t.Errorf("%s: %s has the ID %q", name, f.Title, f.ID)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// Users keep IDs in their lists of known findings.
func TestIDsDoNotChange(t *testing.T) {
	for want, f := range map[string]Failure{
		"bug-e1d917 Lost write after a crash":                                            shrunk("values (lost-write)", restart, "crash@rare"),
		"bug-e62b63 No restart after a power failure: cannot continue: CURRENT: corrupt": shrunk(`recovery (no-restart), "cannot continue: CURRENT: corrupt"`, "power@start"),
	} {
		if g := Group([]Failure{f})[0]; g.ID+" "+g.Title != want {
			t.Errorf("got %s %s, want %s", g.ID, g.Title, want)
		}
	}
}

func TestSuspectsAreTheFaultsThatAKnownFindingNeeds(t *testing.T) {
	run := &history.Run{}
	for i, kind := range []string{"kill", "disk-full", "partition", "power"} {
		run.Evidence = append(run.Evidence, history.Evidence{Fault: i + 1, Kind: kind, Step: history.StepInject})
	}
	f := failure("set (lost)")
	f.Faults = faultsOf(run, nil, history.Never)
	for want, known := range map[string]Failure{
		"[4]": shrunk("set (lost)", power), "[3]": shrunk("set (lost)", crash, network), "[]": shrunk("set (lost)", damage),
	} {
		if got := fmt.Sprint(Suspects(run, f, Group([]Failure{known}))); got != want {
			t.Errorf("%v: got %s, want %s", known.Faults, got, want)
		}
	}
}
