//go:build linux

package ssh_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis"
)

func TestHealthyNodesAreValid(t *testing.T) {
	const plan = `
at 0s clock all skew=bump offset=1m for 4s
at 0s delay all delay=10ms jitter=5ms for 1s
at 500ms kill n1 for 300ms
at 1500ms pause n2 for 300ms
at 2s partition n2 for 1s
at 3s power n3 for 300ms`
	withMachines(t, 2, func(l *lab) {
		l.run(plan, "--nodes", "3", "--time", "8s").want(0)
		run, err := history.Load(filepath.Join(l.store, "latest"))
		if err != nil {
			l.Fatal(err)
		}
		if !strings.Contains(run.Test.Command, "--hosts m1,m2") || !strings.HasPrefix(run.Test.Subject["machine m1"], "n1, n3,") {
			l.Errorf("command %q, subject %v", run.Test.Command, run.Test.Subject)
		}
		l.start(built.Program(l, "rift"), "replay", run.Dir).want(64, "add --hosts m1,m2")
		if l.latest("nodes/n2.log") == "" || len(run.Metrics) == 0 {
			l.Error("the log or the metrics of a node are missing")
		}
		if !slices.ContainsFunc(run.Clocks, func(s history.ClockSample) bool { return s.Wall == time.Minute }) {
			l.Errorf("no sample shows the skew: %v", run.Clocks)
		}
	})
}

func TestPlantedBugsAreFound(t *testing.T) {
	need.Full(t)
	withMachines(t, 3, func(l *lab) {
		const plan = "at 500ms every 3s partition isolate-leader for 2s"
		for _, bug := range []struct{ name, workload, checker string }{
			{"stale-read", "register", "linearizable"},
			{"lost-ack", "set", "set"},
		} {
			var p *process
			for seed := range 5 { // a busy machine may miss the moment
				p = l.run(plan, "--bug", bug.name, "--workload", bug.workload, "--nodes", "3", "--time", "6s", "--seed", fmt.Sprint(seed))
				if <-p.ended; p.ProcessState.ExitCode() == 1 {
					break
				}
			}
			p.want(1, "replay --hosts m1,m2,m3")
			var report verdict.Report
			err := json.Unmarshal([]byte(l.latest(history.ResultsFile)), &report)
			if !slices.ContainsFunc(report.Results, func(r verdict.Result) bool { return r.Checker == bug.checker && r.Verdict == verdict.Invalid }) {
				l.Errorf("%s has not found %s (%v):\n%s", bug.checker, bug.name, err, &p.out)
			}
		}
	})
}

func TestDoctorProvesEveryFault(t *testing.T) {
	need.Full(t)
	withMachines(t, 3, func(l *lab) {
		want := []string{`"where":"m3","name":"packet queues","available":true`}
		for _, k := range nemesis.Kinds {
			want = append(want, fmt.Sprintf(`"where":"ssh","name":%q,"available":true`, k.Name))
		}
		doctor := l.rift("doctor", "--json")
		<-doctor.ended
		for line := range strings.Lines(doctor.out.String()) { // first, since CI cuts long output short
			if strings.Contains(line, `"available":false`) && !strings.Contains(line, `"spare":true`) {
				l.Error(line)
			}
		}
		doctor.want(0, want...)
	})
}

// The program is a script in /tmp, which the machines do not see.
func TestAnOrdinaryUserTestsAFile(t *testing.T) {
	need.Full(t)
	need.Program(t, "python3")
	need.KernelAllows(t, "setpriv", "--reuid=65534", "unshare", "-rn", "ip", "tuntap", "add", "t", "mode", "tap")
	withMachines(t, 1, func(l *lab) {
		l.write("kv.yaml", "program: ./kv.py\nrun: exec $PROGRAM 8080 $DATA\nport: 8080\nnodes: 1\n"+
			"http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}")
		l.sh(`cp "$2" ../../../docs/examples/store/kv.py "$1"; chown -R 65534 "$1/.." /run/machines/key`, l.store, built.Program(l, "rift"))
		l.Chdir(l.store)
		l.Setenv("TMPDIR", l.store)
		l.start("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "./rift", "run", "kv.yaml", "--hosts", "m1", "--concurrency", "1",
			"--rate", "60", "--time", "4s", "--plan", l.write("plan", "at 0s delay clients delay=6ms jitter=3ms for 3s")).want(0)
	})
}

// The services find each other by their names.
func TestComposeRunsOnEachMachinesEngine(t *testing.T) {
	need.Full(t)
	need.Program(t, "dockerd")
	t.Setenv("DOCKER", "1")
	withMachines(t, 2, func(l *lab) {
		l.write("start", `
if [ $NAME = n2 ]; then set -- $(getent ahostsv4 kv1); set -- -join $1:2379; fi
RIFT_JOIN_TOKEN=rift exec /node -id $NAME -haddr $IP:2379 -raddr $IP:2380 "$@" /data`)
		l.sh(`tar -ch /bin/sh /bin/getent $(ldd /bin/sh | grep -o '/[^ ]*') -C "$1" node -C "$2" start |
docker import - store`, built.Dir(l), l.store)
		l.write("compose.yaml", `
services:
  kv1: {image: store, command: sh /start}
  kv2: {image: store, command: sh /start}`)
		file := l.write("kv.yaml", "compose: compose.yaml\nclients: kv\nport: 2379\netcd: {}\ninit: RIFT_JOIN_TOKEN=rift /node init $IP:2379")
		l.run("at 0s delay all delay=6ms jitter=3ms for 5s\nat 1s power n2 for 200ms", file, "--time", "8s").want(0)
		if test := l.latest(history.TestFile); !strings.Contains(test, "n2, Docker") {
			l.Errorf("n2 did not run in Docker: %s", test)
		}
	})
}

func TestErrorsSayWhatToDo(t *testing.T) {
	need.Full(t)
	withMachines(t, 2, func(l *lab) {
		const plan = "at 0s kill one for 1s"
		l.run(plan, "--bin", "/bin/ls").want(3, "its log ends with", "ls: ")

		l.on("m2", "nft 'table ip wall { chain in { type filter hook input priority 0; udp dport 4789 drop; }; }'")
		l.run(plan).want(3, "m1: no response from 192.0.2.2: open UDP port 4789")
		l.on("m2", "nft delete table ip wall")

		l.rift("run", "--store", l.store, "--hosts", "nobody@m1").want(3, "nobody@m1: ", "the agent needs root")

		l.on("m2", ": >/run/authorized_keys")
		l.rift("doctor").want(1, "✓ m1", "✗ m2", "Permission denied")
	})
}
