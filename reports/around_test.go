package reports

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/browsertest"
)

// openTransaction makes up the run of an application with a transfer every 100 ms. A fault makes
// the one at 2 s fail, the next commits its debit, and a check notices that a second later.
func openTransaction(t *testing.T) (*history.Run, checker.Report) {
	const ms, hit = time.Millisecond, 20
	run := &history.Run{
		Test: history.Test{
			Name: "operations", System: "wallet", Cluster: history.Simulated, Nodes: 3, Roles: []string{"db", "redis", "web"},
			Engine: history.Native, Started: history.SimulatedDate,
			Checks: []history.Check{{Name: "conserved", Reads: "SELECT balance FROM accounts"}},
		},
		Phases:       []history.Phase{{Name: history.SetUpPhase, End: 100 * ms}, {Name: history.MainPhase, Start: 100 * ms, End: 5000 * ms}},
		Plan:         history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "close-connections"}}},
		Evidence:     []history.Evidence{{Fault: 1, Kind: "close-connections", Step: history.StepInject, Time: 2004 * ms, Nodes: []string{"n3"}, Proven: true}},
		Observations: []history.Observation{{Check: "conserved", Start: 3050 * ms, End: 3060 * ms}},
	}
	logs := make(map[string]string)
	log := func(node string, at time.Duration, text string) {
		logs[node] += run.Test.Started.Add(at).Format(time.RFC3339Nano) + " " + text + "\n"
	}
	for n := 1; n < 50; n++ {
		at, first := time.Duration(n)*100*ms, len(run.Messages)+1
		send := func(m history.Message) {
			if m.ID, m.Sent, m.Arrived = len(run.Messages)+1, at, at+ms; m.Response && m.Request == 0 {
				m.Request = m.ID - 1
			} else if m.From == "n3" && !m.Response {
				m.Serves = first
			}
			run.Messages, at = append(run.Messages, m), at+ms
		}
		op := history.Op{Index: len(run.History), Time: at, Process: n, Type: history.Invoke, F: "transfer", Value: json.RawMessage(fmt.Sprint(n)), Node: "n3"}
		run.History = append(run.History, op)
		send(history.Message{From: "clients", To: "n3", Connection: 10 + n, Name: "POST /transfers"})
		send(history.Message{From: "n3", To: "n1", Connection: 1, Name: fmt.Sprint("UPDATE accounts SET balance = balance - ", n)})
		send(history.Message{From: "n1", To: "n3", Connection: 1, Name: "UPDATE 1", Response: true, InTransaction: true})
		status := "201 Created"
		if op.Type = history.OK; n == hit {
			send(history.Message{From: "n3", To: "n2", Connection: 2, Name: "INCRBY sent " + hostile})
			send(history.Message{From: "n2", To: "n3", Connection: 2, Response: true, Reset: true})
			run.Output = append(run.Output, history.OutputLine{Time: at, Node: "n3", Text: "ConnectionError", Serves: first})
			log("n3", at, "ConnectionError")
			op.Type, status = history.Info, "500 Oops"
		} else {
			send(history.Message{From: "n3", To: "n1", Connection: 1, Name: "COMMIT"})
			run.DiskCalls = append(run.DiskCalls, history.DiskCall{Time: at, Node: "n1", Call: "sync", File: fmt.Sprint("wal-", n)})
			log("n1", at, fmt.Sprint("committed ", n))
			send(history.Message{From: "n1", To: "n3", Connection: 1, Name: "COMMIT", Response: true})
		}
		send(history.Message{From: "n3", To: "clients", Connection: 10 + n, Name: status, Response: true, Request: first})
		op.Index, op.Time = op.Index+1, at
		run.History = append(run.History, op)
	}
	for _, node := range []string{"n1", "n3"} {
		run.Logs = append(run.Logs, filepath.Join(t.TempDir(), node+".log"))
		if err := os.WriteFile(run.Logs[len(run.Logs)-1], []byte(logs[node]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	broken := checker.Anomaly{Kind: "broken-invariant", Summary: "The check conserved failed.", Observed: 3050 * ms}
	return run, checker.NewReport([]checker.Result{{Checker: "check-conserved", Verdict: checker.Invalid, Summary: broken.Summary, Anomalies: []checker.Anomaly{broken}}}, nil)
}

func TestTheReportOpensAtTheOperationThatAFaultHit(t *testing.T) {
	need.Full(t)
	run, rep := openTransaction(t)
	b, address := newBrowser(t), draw(t, run, rep)
	for _, width := range []int64{1280, 390} {
		// inSight returns the text of the elements that are not scrolled out of their list.
		inSight := func(selector string) string {
			return browsertest.Value(t, b, chromedp.Evaluate[string](fmt.Sprintf(`[...document.querySelectorAll(%q)].filter((e) => {
				const [own, list] = [e, e.closest(".rows") ?? e].map((e) => e.getBoundingClientRect());
				return e.checkVisibility() && own.bottom > list.top && own.top < list.bottom;
			}).map((e) => e.textContent).join("\n")`, selector)))
		}
		expect := func(step string, want map[string]string) {
			t.Helper()
			for selector, text := range want {
				if got := inSight(selector); !strings.Contains(got, text) {
					t.Errorf("at a width of %d, %s: %s shows %q, want %q", width, step, selector, got, text)
				}
			}
		}
		b.Do(t, chromedp.Navigate("about:blank"), chromedp.EmulateViewport(width, 800), chromedp.Navigate(address), settled)
		expect("at first", map[string]string{
			"#detail h3": "Operation #38:", "#detail p": "It left a transaction open on n1 (db). The COMMIT that followed was for operation #40.",
			"#check": "SELECT balance FROM accounts", "#message-rows .own": "INCRBY sent </script>", "#message-rows .failed": "connection reset",
			"#message-rows .sequel": "balance - 21", "#log-lines .own": "ConnectionError", "#call-rows tr": "sync wal-19",
		})
		if got := inSight("#message-rows tr"); strings.Contains(got, "201 Created") {
			t.Errorf("at a width of %d, the operation has the messages of others: %q", width, got)
		}
		wide := browsertest.Value(t, b, chromedp.Evaluate[[]string](`[...document.querySelectorAll("html, header nav, .rows")]
			.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.id || e.tagName).concat(scrollY > 0 || window.hacked ? ["moved"] : [])`))
		if len(wide) > 0 {
			t.Errorf("at a width of %d, %q do not fit", width, wide)
		}

		b.Do(t, chromedp.Click(chromedp.CSS("#marks .violation")))
		expect("at the check", map[string]string{"#detail h3": "check conserved fails", "#message-rows tr": "balance - 30", "#log-lines tr": "committed 31", "#call-rows tr": "wal-30"})

		b.Do(t, chromedp.Focus(chromedp.CSS("#call-rows")), chromedp.KeyEvent(kb.PageDown))
		expect("ten file calls later", map[string]string{"#call-rows [aria-current]": "wal-40", "#message-rows .next": "COMMIT", "#message-rows tr": "balance - 40", "#log-lines .next": "committed 40"})

		b.Do(t, chromedp.Focus(chromedp.CSS("#message-rows")), chromedp.KeyEvent(kb.ArrowUp))
		expect("at a message", map[string]string{"#detail h3": "Operation #78:", "#message-rows [aria-current]": "n3 (web) → n1 (db)"})
	}
	b.NoProblems(t)
}

func TestARunOnRealNodesShowsWhatItsClientsNoted(t *testing.T) {
	run, rep := small["invalid"].run()
	a := &rep.Results[0].Anomalies[0]
	a.Exchanges = []history.Exchange{{Op: a.Ops[0], Calls: []history.Call{{Request: "PUT /k\n7", Response: "204 No Content"}}}}
	html := string(written(t, HTML, run, rep))
	for _, want := range []string{`id="message-rows"`, `"name":"PUT /k","body":"7"`, `"to":"clients","name":"204 No Content"`, `"recorded":false`} {
		if !strings.Contains(html, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

func TestAPageShortensDigests(t *testing.T) {
	run, rep := small["valid"].run()
	run.Test.Subject["image redis"] = "sha256:" + strings.Repeat("0123456789abcdef", 4)
	if html := string(written(t, HTML, run, rep)); !strings.Contains(html, "image redis: 0123456789ab;") {
		t.Error("the page lacks the short digest")
	}
}
