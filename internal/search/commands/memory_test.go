package commands

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/cli/shell"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

var trials = flag.Int("trials", 0, "how many trials in memory each test compares with runs from boot")

// furnished returns a bench with some files, and with testdata/calls.c.
func furnished(t *testing.T) *bench {
	source, _ := filepath.Abs("testdata/calls.c")
	return newBench(t, shell.Line([]string{need.Program(t, "cc"), "-pthread", "-o", "calls", source})+`
		echo deep blue >source; mkdir -p d/e; seq 3000 >a; echo b >b; echo c >d/c; echo f >d/e/f; ln -s a l; echo h >h; ln h d/h`)
}

// The commands of generated scripts. Each @ stands for a random path.
var (
	onDisk = []string{
		"echo x >>@", "echo y >@", "seq 2000 >>@", "seq 9 999 1<>@", "mv -T @ @", "mv @ @", "rm -r @", "mkdir @", "ln @ @", "ln -s @ @", "cp @ @",
		"chmod 700 @", "touch -d 2001-01-01 @", "truncate -s 700 @", "fallocate -p -l 4096 @", "cat @ >/dev/null", "sync @", "sync .", "sync", "echo saved",
		"mktemp -p .", "./calls store @", "./calls attribute @", "./calls unnamed @", "./calls unix @", "./calls lock @", "./calls port",
		"./calls abstract s", "(sleep 9; echo late >@) &",
	}
	elsewhere = []string{
		"echo x >/dev/shm/x", "mkdir /run/x", "echo x >>/etc/hosts", "rm /etc/issue", "ln -s /run out && echo x >out/y", "./calls segment",
		"./calls unix /run/s", "./calls store /etc/hosts", "chmod 775 /run", "chmod 775 /var", "ln /etc/hosts /run/hosts", "echo x >/x",
	}
	paths = []string{"a", "a", "b", "b", "n", "n", "l", "d", "d/c", "d/e", "d/e/f", "d/n", "n/c", "/var/tmp/rift-test-n"}
)

// generate returns a script, which makes one of so many commands change something off the disk.
func generate(r *rand.Rand, oneIn int) (script string) {
	for range 6 {
		command := onDisk[r.IntN(len(onDisk))]
		if r.IntN(oneIn) == 0 {
			command = elsewhere[r.IntN(len(elsewhere))]
		}
		for strings.Contains(command, "@") {
			command = strings.Replace(command, "@", paths[r.IntN(len(paths))], 1)
		}
		script += "{ " + command + "\n} 2>/dev/null || echo failed; "
	}
	return script + []string{"echo z >>z", "echo z >>z", "echo z >>z", "echo z >>h"}[r.IntN(4)]
}

// compare runs a test in memory and from boot.
func (b *bench) compare(t history.Test) checker.Verdict {
	first := b.inMemory(t)
	second, err := b.pool.Run(b.Context(), trial.Trial{Test: t})
	b.must(err)
	if how := trial.Difference(first, second); how != "" || printed(first) != printed(second) {
		b.Errorf("seed %d on %q with the plan %q: %q\n%s\nin memory: %s\nfrom boot: %s", t.Seed, t.Disk, t.Plan, t.Exec.Args, how, printed(first), printed(second))
	}
	return second.Report.Verdict
}

func TestATrialSeesNothingOfEarlierOnes(t *testing.T) {
	b, r, verdicts := furnished(t), history.Rand(1, "leftovers"), make(map[checker.Verdict]int)
	test := *b.survey("", "", "true").Programs[0].Test
	for i := range cmp.Or(*trials, max(8, need.Rounds(24))) {
		// Each script runs twice. What it sees decides its exit code, and how long it takes.
		if test.Seed = int64(i); i%2 == 0 {
			test.Exec = new(*test.Exec)
			test.Exec.Args = []string{"sh", "-c", "./calls race || exit 9; ./calls look; sum=$?; " + generate(r, 8) + fmt.Sprintf("; exit $(((sum + %d) %% 2))", i/2)}
		}
		if i%8 >= 6 { // the second of these begins at a snapshot
			test.Seed = runspec.WithSameBoot(int64(i/8), i)
		}
		verdicts[b.compare(test)]++
	}
	if t.Log(verdicts); verdicts[checker.Valid] == 0 || verdicts[checker.Invalid] == 0 {
		t.Error("one verdict is missing")
	}
}

func TestARecordedCrashStateIsThatOfARunFromBoot(t *testing.T) {
	need.Full(t)
	b, r := furnished(t), history.Rand(1, "recorded")
	wanted := cmp.Or(*trials, max(8, need.Rounds(24)))
	for n, each := 0, min(wanted/2, 8); n < wanted; {
		s := b.survey([]string{"ext4", "strict", "xfs", "btrfs"}[r.IntN(4)], "true", generate(r, 40)).States
		for _, i := range r.Perm(s.Len())[:min(each, s.Len())] {
			if s.all[i].crashes() || r.IntN(3) == 0 {
				b.compare(withCheck(s.Test(i), "./calls look; exit 1"))
				n++
			}
		}
	}
}

func TestACrashStateCostsOnlyItsCheck(t *testing.T) {
	b := newBench(t, "")
	s := b.survey("", "true", "for i in $(seq 300); do echo $i >>log; done").States
	late, early := b.inMemory(withFaults(s.test, crashAt(299, "length", ""))), b.inMemory(withFaults(s.test, crashAt(2, "", "")))
	if late.Report.Verdict != checker.Valid || late.Run.Simulation.Work != early.Run.Simulation.Work {
		t.Errorf("the last state takes %s, and the first %s: %s", late.Run.Simulation.Work, early.Run.Simulation.Work, late.Report.Reason)
	}
	if first := s.Describe(s.queue[0]); first != "loss=all after the exit" || s.Len() > 8*len(s.calls) || !strings.Contains(s.bound, "can leave more states") {
		t.Errorf("%d states begin with %q, and their bound is %q", s.Len(), first, s.bound)
	}
}

func TestMistakesFailAndTheirTwinsPass(t *testing.T) {
	need.Full(t)
	b := furnished(t)
	const replaced, created = "grep -qxE 'b|blue' b", "test ! -e n || grep -qx blue n"
	for _, c := range []struct{ check, wrong, right string }{
		{"! grep -q new d/c || grep -q new b", "echo new >>b; echo new >>d/c; sync b d/c", "echo new >>b; sync b; echo new >>d/c; sync d/c"},
		{replaced, "echo blue >n; mv n b; sync", "echo blue >n; sync; mv n b; sync"},
		{replaced, "echo blue >n; mv n b; sync -f b", "echo blue >n; sync -f n; mv n b"},
		{replaced, "./calls copy n; mv n b; sync b", "./calls copy n; sync n; mv n b"},
		{created, "./calls unnamed n", "./calls synced-unnamed n"},
	} {
		for script, want := range map[string]checker.Verdict{c.wrong: checker.Invalid, c.right: checker.Valid} {
			s, got := b.survey("", c.check, script).States, checker.Valid
			for i := 0; i < s.Len() && got == checker.Valid; i++ {
				got = b.inMemory(s.Test(i)).Report.Verdict
			}
			if got != want || s.bound != "" {
				t.Errorf("%s is %s. %s", script, got, s.bound)
			}
		}
	}
}

func TestARunFromBootThatDiffersEndsTheShortcut(t *testing.T) {
	b := newBench(t, "echo old >file")
	screened := trial.Trial{Test: *b.survey("", "", "grep -q old file").Programs[0].Test, Screen: true}
	b.inMemory(screened.Test) // its supervisor now has a copy of the file
	b.must(os.WriteFile(filepath.Join(b.dir, "file"), []byte("new\n"), 0o644))
	for range 2 {
		made, err := b.pool.Run(t.Context(), screened)
		if b.must(err); made.Report.Verdict != checker.Invalid {
			t.Errorf("the verdict is %s", made.Report.Verdict)
		}
	}
	if !strings.Contains(b.warnings.String(), "every run will start from boot") {
		t.Errorf("the warnings are %q", b.warnings.String())
	}
}

func TestABusyHangIsNotSimulatedAtFullSpeed(t *testing.T) {
	need.Full(t)
	b := newBench(t, "")
	test := *b.survey("", "", "true").Programs[0].Test
	poll := func(seconds int) trial.Outcome {
		test.Holds, test.Exec.Args = []string{history.NoHolds}, []string{"sh", "-c", fmt.Sprintf(
			"exec %s -c 'import time; end = time.time() + %d\nwhile time.time() < end: time.sleep(0.0005)'", need.Program(t, "/usr/bin/python3"), seconds)}
		return b.inMemory(test)
	}
	short, long, endless := poll(4), poll(100), poll(1000)
	if long.Report.Verdict != checker.Valid || endless.Run.Executions[0].Hang == "" || endless.Run.Simulation.Work > 8*short.Run.Simulation.Work {
		t.Errorf("%s %s That took %s, and a thirtieth of its time %s.", long.Report.Reason, endless.Report.Reason, endless.Run.Simulation.Work, short.Run.Simulation.Work)
	}
}
