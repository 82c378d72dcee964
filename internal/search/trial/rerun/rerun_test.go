package rerun

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"rift/harness/history"
	"rift/internal/search/trial/suite"
)

// parse reads the arguments of a line as rift does.
func parse(args []string) (Line, error) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	AddFlags(flags)
	flags.StringP("workload", "w", "", "")
	flags.Int64("seed", 0, "")
	flags.Duration("time", 0, "")
	flags.StringSlice("bug", nil, "")
	flags.StringSlice("nemesis", nil, "")
	flags.StringToString("set", nil, "")
	for _, name := range []string{"bin", "check", "cluster", "concurrency", "hosts", "ops", "seeds"} {
		flags.String(name, "", "")
	}
	if err := flags.Parse(args[1:]); err != nil {
		return Line{}, err
	}
	var command []string
	if dash := flags.ArgsLenAtDash(); dash >= 0 {
		command = flags.Args()[dash:]
	}
	return Parse(flags, command)
}

func mustParse(t *testing.T, args []string) Line {
	t.Helper()
	l, err := parse(args)
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return l
}

func jsonOf(v any) string {
	b, _ := json.Marshal(v)
	return string(b)
}

// shrunk returns the line of a shrunk run of a cluster with many options.
func shrunk() Line {
	return Line{Build: Build{Files: "5be1c0", Release: "0.8.0", Commit: "1f0c5b6"}, Test: history.Test{
		SystemFile: "kv.yaml", Workload: "durability", Cluster: history.Simulated, Engine: history.Native, Nodes: 3, Concurrency: 7, Rate: 183,
		Time: history.Duration(9318 * time.Millisecond), OpTimeout: history.Duration(time.Second), Disk: "ext4", Pace: history.AutoPace,
		Date: time.Date(2036, 6, 15, 0, 0, 0, 0, time.UTC), Seed: 3568665477, Holds: []string{history.NoHolds},
		Options: map[string]string{"compact-after": "374", "round-timeout": "811ms", "snapshot-count": "46"},
		Plan:    "at 2.417s partition n2 for 3.06s\nat 4.9s after rename:state.tmp nth 2 by n3 during serving latest 1.733s power n3 loss=all for 412ms\n",
	}}
}

func command(dir string, words ...string) Line {
	return Line{Build: BuildOf("1"), Test: history.Test{Workload: history.CommandWorkload, Cluster: history.Simulated, Seed: 7, Exec: &history.Exec{
		Name: words[0], Args: words, Typed: words, Dir: dir, Path: "/bin/sh",
	}}}
}

// fill gives v and everything in it a value other than zero.
func fill(v reflect.Value) {
	switch v.Interface().(type) {
	case time.Time:
		v.Set(reflect.ValueOf(time.Unix(2e9, 0).UTC()))
		return
	case json.RawMessage:
		v.SetBytes([]byte(`["<",1]`))
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i))
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key)
		fill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(3).Convert(v.Type()))
	}
}

func TestALineHasEveryFieldThatTheCheckoutLacks(t *testing.T) {
	var test history.Test
	fill(reflect.ValueOf(&test).Elem())
	test.Cluster, test.Upgrade, test.UpgradeFrom = history.Simulated, "", ""
	test.Written, test.Exec.File, test.Exec.Skipped = history.PlanDigest(test.Plan), "", nil
	for _, e := range []*history.Exec{nil, test.Exec} {
		test.Exec = e
		got := mustParse(t, Line{Test: test, EndsEarly: true, Build: BuildOf()}.Args())
		want := portable(test)
		if want.Written = test.Written; e != nil {
			got.Test, _ = WithProgram(got.Test, []history.Exec{withLocal(history.Exec{Name: e.Name}, *e)})
		}
		if jsonOf(got.Test) != jsonOf(want) || !got.EndsEarly {
			t.Errorf("got  %s\nwant %s", jsonOf(got.Test), jsonOf(want))
		}
	}
}

func TestAwkwardValuesSurviveOnOnePlainLine(t *testing.T) {
	l := shrunk()
	l.Test.Options = map[string]string{"a": "it's", "b": `x="1",y=2`, "c": "two\nlines", "d": "é", "e": ""}
	l.Test.Plan, l.Test.Ops = "# skipped\nat 1s kill one for 1s\n", []history.TimedOp{}
	got := mustParse(t, l.Args()).Test
	if !reflect.DeepEqual(got.Options, l.Test.Options) || got.Plan != "\nat 1s kill one for 1s\n" || got.Ops == nil {
		t.Errorf("got %s", jsonOf(got))
	}
	script := command("/", "sh", "-c", "true\nfalse")
	script.Test.Exec.Check = "test -s é"
	if c := mustParse(t, script.Args()).Command(suite.Command{}); !slices.Equal(c.Args, script.Test.Exec.Typed) || c.Check != "test -s é" {
		t.Errorf("got %+v", c)
	}
	if text := l.String() + script.String(); !isPlain(text) || !strings.Contains(text, `--set 'a=it'\''s'`) {
		t.Errorf("got %q", text)
	}
}

// TestALineOfVersion1StaysReadable fails if the dictionary changes. Add a version instead.
func TestALineOfVersion1StaysReadable(t *testing.T) {
	const stored = "sim kv.yaml --build 5be1c0@0.8.0+1f0c5b6 -w durability --set compact-after=374 --set round-timeout=811ms " +
		"--set snapshot-count=46 --time 9.318s --seed 3568665477 --rest 1.IlQBoqrnEOsaLIzJjmYjPRNDlMZrnhE0FxiYQWocEz1LtDYHeIYD3u4wwt_u0DM3RhTLxqhZzcTQKJee1RYgAAD__w"
	want := shrunk()
	if got := mustParse(t, strings.Fields(stored)); jsonOf(got.Test) != jsonOf(portable(want.Test)) || got.Build != want.Build {
		t.Errorf("got %s", jsonOf(got))
	}
	if line := want.String(); len(line) > Short {
		t.Errorf("a shrunk run has %d characters: %s", len(line), line)
	}
}

func TestADamagedLineIsRejected(t *testing.T) {
	for _, l := range []Line{shrunk(), command("/", "go", "test", "./cache")} {
		line := strings.Join(l.Args(), " ")
		for end := strings.Index(line, "--build") + len("--build"); end < len(line); end++ {
			if _, err := parse(strings.Fields(line[:end])); err == nil {
				t.Errorf("%q is accepted", line[:end])
			}
		}
		for at := strings.Index(line, "--rest") + len("--rest "); at < len(line); at++ {
			changed := line[:at] + map[bool]string{false: "A", true: "B"}[line[at] == 'A'] + line[at+1:]
			if _, err := parse(strings.Fields(changed)); err == nil {
				t.Errorf("%q is accepted", changed)
			}
		}
	}
	for want, args := range map[string][]string{
		"a later release": {"--rest", "2.AAAAAA"}, "cannot be used together": {"--seeds", "1..9"}, "must be a number": {"--concurrency", "3n"},
	} {
		if _, err := parse(append(shrunk().Args(), args...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", args, err, want)
		}
	}
}

func TestAFlagOverridesWhatIsPacked(t *testing.T) {
	got := mustParse(t, append(shrunk().Args(), "--seed", "9", "--concurrency", "2", "--set", "snapshot-count=1")).Test
	if got.Seed != 9 || got.Concurrency != 2 || got.Options["snapshot-count"] != "1" || got.Options["compact-after"] != "374" {
		t.Errorf("got %s", jsonOf(got))
	}
}

func TestALineWorksInAnotherClone(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	t.Chdir(first)
	store, tool := shrunk(), command(first, "sh", first+"/test.sh")
	store.Test.SystemFile, store.Program, store.Test.Options = first+"/db/kv.yaml", first+"/kv", map[string]string{"ca": first + "/ca.pem"}
	storeArgs, toolArgs := store.Args(), tool.Args()
	if text := store.String() + tool.String(); strings.Contains(text, first) || storeArgs[1] != "db/kv.yaml" || !strings.Contains(text, "--bin ./kv ") {
		t.Errorf("got %s", text)
	}
	t.Chdir(second)
	if got := mustParse(t, storeArgs).Test.Options["ca"]; got != second+"/ca.pem" {
		t.Errorf("the option is %s", got)
	}
	if got := mustParse(t, toolArgs).Command(suite.Command{}).Args; got[1] != second+"/test.sh" {
		t.Errorf("the command is %q", got)
	}
}

func TestACommandKeepsTheVariablesThatItMentions(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "test.sh"), []byte("test $RACE_MODE = slow"), 0o644); err != nil {
		t.Fatal(err)
	}
	l := command(dir, "sh", "test.sh")
	l.Test.Exec.Env = []string{"CI=true", "HOME=/home/me", "RACE_MODE=fast", "UNRELATED_MODE=fast"}
	if got := mustParse(t, l.Args()).Command(suite.Command{}).Settings; !slices.Equal(got, []string{"CI=true", "RACE_MODE=fast"}) {
		t.Errorf("got %q", got)
	}
}

func TestALineStaysWithinItsLimit(t *testing.T) {
	l, r := shrunk(), rand.New(rand.NewPCG(1, 2))
	var points history.CrashPoints
	for i := range history.MaxCrashPoints {
		p := history.PointCount{Count: 1 + r.IntN(5000), Seconds: 1 + r.IntN(60), First: time.Duration(r.Int64N(1e10))}
		if p.CrashPoint = (history.CrashPoint{When: "after", Call: "sync", Path: fmt.Sprintf("t%x", i), Stage: "serving"}); i%40 == 0 {
			p.Tried = map[string]int{"kill": 1}
		}
		points = append(points, p)
	}
	l.Test.KnownPoints = KnownPoints(l, points)
	tried := slices.DeleteFunc(slices.Clone(l.Test.KnownPoints), func(p history.PointCount) bool { return p.Tries() == 0 })
	if !l.Fits() || len(l.Test.KnownPoints) < 100 || len(tried) != 50 {
		t.Errorf("%d characters have %d points, of which %d were tried", len(l.String()), len(l.Test.KnownPoints), len(tried))
	}
	for range 500 {
		l.Test.Ops = append(l.Test.Ops, history.TimedOp{At: history.Duration(r.Int64N(1e10)), F: "read"})
	}
	l.OpsFile = "my.jsonl"
	if line := l.String(); l.Fits() || len(line) > Limit || !strings.Contains(line, "--ops my.jsonl") {
		t.Errorf("got %s", line)
	}
}

func TestAnotherBuildGetsANote(t *testing.T) {
	named := Build{Files: "5be1c0", Release: "0.8.0", Commit: "1f0c5b6"}
	for b, want := range map[Build]int{
		named: 0,
		{Files: "5be1c0", Release: "dev", Commit: "1f0c5b6"}:   0,
		{Files: "000000", Release: "0.8.0", Commit: "1f0c5b6"}: 1,
		{Files: "5be1c0", Release: "0.8.0", Commit: "aaaaaaa"}: 1,
		{Files: "000000", Release: "0.9.0"}:                    2,
	} {
		if got := b.Differences(named, "kv"); len(got) != want {
			t.Errorf("%s: got %q", b, got)
		}
	}
}
