package judge

import (
	"encoding/json"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/history/testlog"
	"rift/internal/search/ledger/finding"
)

// Masking a secret in a command's output could change which tests seem to have failed. So they are
// read before that, and the run keeps the result.

// OutcomesFile is where a run keeps the result of [BeforeMasking].
const OutcomesFile = "outcomes.json"

// outcomes are those of a command's tests.
type outcomes struct {
	Log testlog.Log `json:"log"`
	// IDs has the ID that a failure of each test has without masking, by the test's masked name.
	IDs map[string]string `json:"ids,omitempty"`
}

func readTests(r *history.Run) (o outcomes) {
	if json.Unmarshal(readFile(r, OutcomesFile), &o) == nil {
		return o
	}
	return outcomes{Log: testlog.Parse(r.Test.Exec.Args, readLog(r, history.CommandLog, 0), readFile(r, history.TestsFile))}
}

// BeforeMasking reads the tests of a command's run whose files still have their secrets. It returns
// the redactor for those files, and the content of [OutcomesFile], which is nil if none is needed.
func BeforeMasking(r *history.Run, secrets *secret.Redactor) (_ *secret.Redactor, content []byte) {
	if r.Test.Exec.Check != "" || !secrets.MayChange(readLog(r, history.CommandLog, 0)) && !secrets.MayChange(string(readFile(r, history.TestsFile))) {
		return secrets, nil
	}
	o := outcomes{Log: Tests(r), IDs: make(map[string]string)}
	secrets = KeepingNames(secrets, o.Log)
	for _, t := range append(o.Log.With(testlog.Failed, testlog.Unfinished), testlog.Test{}) {
		if name := secrets.Text(t.Name); len(r.Executions) > 0 {
			a := testAnomaly(r, t)
			a.Kind = kindOf(r.Test.Exec, name)
			o.IDs[name] = finding.TestID(a)
		}
	}
	o.Log = Masked(o.Log, secrets)
	content, _ = json.Marshal(o) // it has only plain values
	return secrets, content
}

// KeepingNames returns a redactor that leaves the ordinary words in the names of some tests.
func KeepingNames(secrets *secret.Redactor, log testlog.Log) *secret.Redactor {
	var names []string
	for _, test := range log.Tests {
		name, _, _ := strings.Cut(test.Name, "[") // its parameters may be secrets
		names = append(names, strings.Split(name, ".")...)
	}
	return secrets.Preserving(nil, names)
}

// Masked returns a log without its secrets, and without the output of the tests that have passed.
func Masked(log testlog.Log, secrets *secret.Redactor) testlog.Log {
	log.Tests = lists.Map(log.Tests, func(t testlog.Test) testlog.Test {
		if t.Outcome == testlog.Passed {
			t.Output = nil
		}
		t.Name, t.Within, t.Output = secrets.Text(t.Name), secrets.Text(t.Within), lists.Map(t.Output, secrets.Text)
		return t
	})
	return log
}
