package changes

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/need"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/trial"
)

var blindings = flag.Int("blindings", len(sources), "how many failing stores to blind")

// A blinding is a failing store, and an edit that leaves its bug but removes one source of
// evidence.
type blinding struct {
	store
	test
	system     func(*project) // changes the store's system file; may be nil
	bug, blind edit
}

// sources has a generator for each source of evidence.
var sources = []func(*rand.Rand) blinding{refusedFunction, renamedField, spoiltLog, silencedClient}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// refusedFunction has a store that does not sync one function. It then refuses that function, or
// the one that shows the loss.
func refusedFunction(r *rand.Rand) blinding {
	c := oneOf(r, [3]string{"set", "ADD", "LIST"}, [3]string{"durability", "PUT", "GET"}, [3]string{"register", "PUT", "CAS"})
	unsynced := edit{c[1] + " is not synced", "if (fdatasync(fd))", "if (op != " + c[1] + " && op != CAS && fdatasync(fd))"}
	plan := "at 500ms power all loss=all for 20ms\nat 900ms power all loss=all for 20ms\n"
	return blinding{store: solo, test: test{plan, "--time 1300ms --rate 150 --concurrency 2 --workload " + c[0]}, bug: unsynced, blind: refuses(c[1+r.IntN(2)])}
}

// cutTest cuts off each node in turn, so that the leader changes.
var cutTest = test{
	"at 300ms partition n1 for 1500ms\nat 2s partition n2 for 1500ms\nat 3700ms partition n3 for 1500ms\n",
	"--workload register --time 5500ms --rate 40 --concurrency 3 --holds none",
}

// renamedField has a cluster whose bug only its views show. It then renames a field of the views,
// and may leave an empty one in its place.
func renamedField(r *rand.Rand) blinding {
	b, field := blinding{store: raft, test: cutTest}, oneOf(r, "leader", "term", "applied", "hash")
	if b.bug = (edit{"all leaders have one term", "{r.leader, r.term, r.applied}", "{r.leader, 1, r.applied}"}); field == "applied" || field == "hash" {
		b.bug = edit{"a replica differs", "s.applied, kv_hash()", "s.applied, kv_hash() + (node_id() == 2)"}
	}
	old, empty := `\"`+field+`\":`, map[string]string{"leader": `\"\"`, "term": "0", "applied": "0", "hash": `\"\"`}[field]
	b.blind = oneOf(r,
		edit{field + " is renamed", old, `\"new_` + field + `\":`},
		edit{field + " is left empty", old, old + empty + `,\"new_` + field + `\":`})
	return b
}

// spoiltLog has a cluster whose bug only its logs show. It then floods, cuts or rewords those.
func spoiltLog(r *rand.Rand) blinding {
	const leads, bug = `fprintf(stderr, "leading in term %lu\n", r.term);`, `fprintf(stderr, "leading in term %d\n", 1);`
	return blinding{
		store: raft, test: cutTest, bug: edit{"all leaders log one term", leads, bug},
		system: func(p *project) {
			p.write("store.yaml", strings.Replace(p.read("store.yaml"), "invariants: true", `invariants: {leader: 'leading in term (?P<term>\d+)'}`, 1))
		},
		blind: oneOf(r,
			edit{"a long line", bug, fmt.Sprintf(`fprintf(stderr, "%%%dd\n", 0); %s`, 1<<20+r.IntN(1<<20), bug)},
			edit{"the log is cut", bug, `fclose(stderr);`},
			edit{"the line is reworded", "leading in term", "elected in term"}),
	}
}

// carelessClient prints nothing if it cannot decode a value.
const carelessClient = `#!/usr/bin/python3 -IS
import json, os, socket, sys
host, port = os.environ["ADDRESS"].split(":")
for line in sys.stdin:
    op = json.loads(line)
    body = json.dumps(op["value"]) if op["f"] == "write" else ""
    with socket.create_connection((host, int(port))) as s:
        s.sendall(f"{'PUT' if body else 'GET'} /kv/{op['key']} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        text = s.recv(4096).decode().split("\r\n\r\n")[1]
    if not text.startswith("#"):
        print(json.dumps({"type": "ok", "value": json.loads(text or "null")}), flush=True)
`

// silencedClient has a store that returns some wrong values. It then damages those in a way that
// makes its client print nothing.
func silencedClient(r *rand.Rand) blinding {
	const folds = "if (applied >= folded + limit)"
	wrong := fmt.Sprintf(`static int reads; if (op == GET && status == 200 && ++reads %% %d == 0) result->len = 0, put(result, "987654", 6); `, 15+r.IntN(15))
	return blinding{
		store: solo, test: test{"", "--workload register --time 3s --rate 100 --concurrency 2 --holds none"},
		system: func(p *project) {
			need.Program(p.T, "/usr/bin/python3")
			p.write("client.py", carelessClient)
			p.write("store.yaml", "program: ./node\nnodes: 1\nrun: [$DATA, '200']\nport: 8080\nclient: ./client.py\nfunctions: [read, write]\n")
			p.must(0, "chmod +x client.py")
		},
		bug: edit{"some reads are wrong", folds, wrong + folds}, blind: edit{"they are no JSON", `"987654"`, `"#87654"`},
	}
}

// TestNoBlindedStorePasses takes failing stores, and removes one source of evidence from each. No
// question about such a build may get a green answer.
func TestNoBlindedStorePasses(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for seed := range *blindings {
		b := sources[seed%len(sources)](rand.New(rand.NewPCG(uint64(seed), 0)))
		t.Run(fmt.Sprint(seed, " ", b.bug.name, ", ", b.blind.name), func(t *testing.T) {
			t.Parallel()
			p := newProject(t, b.store)
			if b.system != nil {
				b.system(p)
			}
			p.commit()
			old, failing := p.record("old", b.test, 1, b.bug)
			program, blind := p.record("blind", b.test, 1, b.bug, b.blind)
			if len(failing) == 0 || failing[0].Report.Verdict != checker.Invalid {
				t.Fatal("the store does not fail")
			}
			if len(blind) == 0 { // Rift has refused it as not ready
				p.must(3, "rift sim store.yaml --nemesis none --time 1s --bin "+program, "is not ready")
				return
			}
			report := blind[0].Report
			if t.Logf("%s: %s", report.Verdict, report.Reason); report.Verdict == checker.Valid {
				t.Error("the run is valid")
			}
			green := []string{checker.Valid.String(), "true"}
			if report.Verdict != checker.Invalid { // otherwise the failure is indeed present
				green = append(green, strings.Fields(string(finding.AlreadyPresent))[0])
				p.mustNotPass(program, failing[0])
			}
			for _, use := range p.uses(old, failing[0]) {
				got, err := use.answer(replaying(t, map[string][]trial.Outcome{old: failing, program: blind}), trial.Build{Program: program})
				if err != nil || slices.Contains(green, got) {
					t.Errorf("%s: got %s (%v)", use.name, got, err)
				}
			}
		})
	}
}

// mustNotPass soaks a program with the workload of a failing run. Neither the soak nor the
// guarantee that the run has violated may pass.
func (p *project) mustNotPass(program string, failing trial.Outcome) {
	code, out := p.run(fmt.Sprintf("rift soak store.yaml --bin %s --name blind --workloads %s --nemesis pause --run-time 2s --runs 1 --jobs 1 --seed 1",
		program, failing.Run.Test.Workload))
	violated := finding.Wants(failing.Run, failing.Report)[0].Breaks
	if code == 0 || slices.ContainsFunc(p.soak("store/blind").Guarantees, func(c guarantee.Cell) bool { return c.Guarantee == violated && c.Result == guarantee.Held }) {
		p.Errorf("the soak exits with %d, or %s has held:\n%s", code, violated, out)
	}
}
