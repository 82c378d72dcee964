package reports

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"iter"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"rift/harness/history"
	"rift/harness/need"
)

// wellFormedXML reads XML to its end.
func wellFormedXML(t *testing.T, b []byte) {
	t.Helper()
	for d := xml.NewDecoder(bytes.NewReader(b)); ; {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Fatalf("%v in\n%s", err, b)
		}
	}
}

func only(run *history.Run) iter.Seq2[*history.Run, error] {
	return func(yield func(*history.Run, error) bool) { yield(run, nil) }
}

func exported(t *testing.T, form string, table Table, run *history.Run) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := Export(&b, form, table, only(run)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestExportsMatchTheirGoldens(t *testing.T) {
	run, _ := small["invalid"].run()
	for _, table := range Tables {
		for _, form := range Exports {
			golden(t, table.Name+"."+form, bytes.ReplaceAll(exported(t, form, table, run), []byte("\r\n"), []byte("\n")))
		}
	}
}

// TestHostileTextInExports reads what was written back: every row has its columns, and no cell is a
// formula.
func TestHostileTextInExports(t *testing.T) {
	run, _ := poisoned(t)
	for i := range run.History {
		run.History[i].Error = `=HYPERLINK("http://127.0.0.1:9/","x")`
	}
	for _, table := range Tables {
		rows, err := csv.NewReader(bytes.NewReader(exported(t, "csv", table, run))).ReadAll()
		if err != nil || len(rows) < 2 || len(rows[0]) != len(table.Columns)+1 {
			t.Errorf("%s: %d rows, %v", table.Name, len(rows), err)
		}
		for _, row := range rows {
			for _, cell := range row {
				if cell != escapeFormula(cell) {
					t.Errorf("%s has the formula %q", table.Name, cell)
				}
			}
		}
		lines := bytes.Split(bytes.TrimSpace(exported(t, "jsonl", table, run)), []byte("\n"))
		if len(lines) != len(rows)-1 {
			t.Errorf("%s: %d lines of JSON, %d of CSV", table.Name, len(lines), len(rows)-1)
		}
		for _, line := range lines {
			var row map[string]any
			if err := json.Unmarshal(line, &row); err != nil || len(row) != len(table.Columns)+1 {
				t.Errorf("%s: %v in %s", table.Name, err, line)
			}
		}
	}
}

func TestHarmless(t *testing.T) {
	for given, want := range map[string]string{"": "", "=1+1": "'=1+1", "-5": "-5", "+1.5e3": "+1.5e3", "-5+cmd": "'-5+cmd", "@SUM(A1)": "'@SUM(A1)", "\tx": "'\tx", "n1": "n1", "[1,2]": "[1,2]"} {
		if got := escapeFormula(given); got != want {
			t.Errorf("%q becomes %q, want %q", given, got, want)
		}
	}
}

// TestOpenMetricsCanBeParsed reads the metrics with Prometheus' own parser, also those of a run in
// which every string is hostile.
func TestOpenMetricsCanBeParsed(t *testing.T) {
	run, rep := small["valid"].run()
	hostileRun, hostileRep := poisoned(t)
	for name, b := range map[string][]byte{"valid": written(t, OpenMetrics, run, rep), "hostile": written(t, OpenMetrics, hostileRun, hostileRep)} {
		text := string(b)
		if !strings.HasSuffix(text, "\n# EOF\n") || strings.Count(text, "# EOF") != 1 {
			t.Errorf("%s: it does not end as it should", name)
		}
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text))
		if err != nil || len(families["rift_run_verdict"].GetMetric()) != 3 {
			t.Errorf("%s: %v, %v", name, err, families["rift_run_verdict"])
		}
	}
}

// TestTheDocumentedQueryRuns runs the jq query of docs/reference/results.md on the golden table.
func TestTheDocumentedQueryRuns(t *testing.T) {
	need.Program(t, "jq")
	doc, err := os.ReadFile("../docs/reference/results.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(doc), "```sh\n")
	query, _, found := strings.Cut(rest, "```")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", query)
	cmd.Dir = "testdata"
	out, err := cmd.CombinedOutput()
	var rows []struct {
		F, Outcome string
		N          int
	}
	if err != nil || !found || json.Unmarshal(out, &rows) != nil || len(rows) == 0 || rows[0].N == 0 {
		t.Errorf("%s gives %v\n%s", query, err, out)
	}
}
