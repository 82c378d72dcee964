package disks

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/lossyfs"
)

var diskKinds = []fault.Kind{Power, Error, Full, Slow, BitFlip, Truncate, BadWrite}

func TestPowerTakesWhatWasNotSynced(t *testing.T) {
	for _, loss := range losses {
		t.Run(loss, func(t *testing.T) {
			c := faulttest.NewDiskCluster(t, 3)
			c.Env = func(node string) string {
				return faulttest.WritingProgram + "=" + faulttest.Mends + c.Mounts[node].Mountpoint()
			}
			before := faulttest.PIDs(c.ProcessCluster)
			f := faulttest.MakeFault(t, Power, history.PlannedFault{Target: fault.All, Args: map[string]string{argLoss: loss}})
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != 3 || e.Measures["lost_bytes"] <= 0 || e.Applied <= 0 {
				t.Errorf("inject: %+v", e)
			}
			for _, node := range c.Nodes() {
				if _, up := c.Host(node); up || c.Disk(node).Mounted() || c.Board().Free(node) {
					t.Errorf("%s: up %t, mounted %t", node, up, c.Disk(node).Mounted())
				}
				if n := c.Size(node, faulttest.SyncedFile); n < faulttest.RecordSize {
					t.Errorf("%s: what was synced has %d bytes", node, n)
				}
				// Its name was durable with the first fsync of the other file, its content never.
				if n := c.Size(node, faulttest.LooseFile); loss == string(lossyfs.All) && n != 0 {
					t.Errorf("%s: what was never synced has %d bytes", node, n)
				}
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven || len(healed.Nodes) != 3 {
				t.Errorf("heal: %+v", healed)
			}
			for i, pid := range faulttest.PIDs(c.ProcessCluster) {
				if pid == 0 || pid == before[i] {
					t.Errorf("n%d: process %d before and %d after", i+1, before[i], pid)
				}
			}
			c.AwaitWrites()
			if again := faulttest.Heal(t, f, c); !again.Skipped || c.Board().Taken() != nil {
				t.Errorf("heal again: %+v, board %v", again, c.Board().Taken())
			}
		})
	}
}

// An impatientCluster kills nothing once its context has ended, like one in Docker.
type impatientCluster struct{ *faulttest.DiskCluster }

func (c impatientCluster) Kill(ctx context.Context, node string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return c.DiskCluster.Kill(ctx, node)
}

// The main phase ends just when the fault has picked its nodes.
func TestAPowerFailureThatHasBegunIsCompleted(t *testing.T) {
	c := impatientCluster{faulttest.NewDiskCluster(t, 3)}
	f := faulttest.MakeFault(t, Power, history.PlannedFault{Target: fault.All})
	ctx, end := context.WithCancel(t.Context())
	defer end()
	e, err := f.Inject(fault.OnPicked(ctx, func([]string) { end() }), c, faulttest.Random())
	if err != nil || ctx.Err() == nil || !e.Proven || len(e.Nodes) != 3 {
		t.Errorf("%v: %+v", err, e)
	}
}

// halfDisks is a cluster in which one disk is not available.
type halfDisks struct{ *faulttest.DiskCluster }

func (c halfDisks) Disk(node string) *lossyfs.FS {
	if node == "n1" {
		return nil
	}
	return c.DiskCluster.Disk(node)
}

func TestPowerThatFailsHalfwayHeals(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 2)
	f := faulttest.MakeFault(t, Power, history.PlannedFault{Target: fault.All})
	e, err := f.Inject(t.Context(), halfDisks{c}, faulttest.Random())
	if err == nil || e.Proven {
		t.Errorf("inject: %+v, error %v", e, err)
	}
	if healed := faulttest.Heal(t, f, c); !healed.Proven {
		t.Errorf("heal: %+v", healed)
	}
	c.AwaitWrites()
}

func TestDisksMalfunction(t *testing.T) {
	need.Full(t)
	for name, tt := range map[string]struct {
		kind fault.Kind
		args map[string]string
		dies bool // the store ends by itself under it
	}{
		"nth fsync fails":  {Error, map[string]string{argNth: "3"}, true},
		"nth write fails":  {Error, map[string]string{argOp: "write", argNth: "2", argPath: faulttest.SyncedFile}, true},
		"some reads fail":  {Error, map[string]string{argOp: "read", fault.ArgShare: "1"}, true},
		"disk full":        {Full, nil, true},
		"disk full, some":  {Full, map[string]string{fault.ArgShare: "0.2"}, true},
		"slow fsyncs":      {Slow, map[string]string{fault.ArgDelay: "30ms"}, false},
		"stall":            {Slow, map[string]string{argMode: slowStall}, false},
		"bits flip, reads": {BitFlip, map[string]string{argMode: flipRead, argNth: "1"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := faulttest.NewDiskCluster(t, 3)
			before, _ := c.Host("n2")
			f := faulttest.MakeFault(t, tt.kind, history.PlannedFault{Target: fault.Leader, Args: tt.args, For: history.Duration(10 * time.Second)})
			e := faulttest.Inject(t, f, c)
			if !e.Proven || !slices.Equal(e.Nodes, []string{"n2"}) || e.Measures["calls"] < 1 {
				t.Fatalf("inject: %+v", e)
			}
			if tt.dies && !fault.Seen(t.Context(), func() bool { _, up := c.Host("n2"); return !up }) {
				t.Error("the store goes on")
			}
			healed := faulttest.Heal(t, f, c)
			if !healed.Proven || strings.Contains(healed.Summary, "was restarted") != tt.dies {
				t.Errorf("heal: %+v", healed)
			}
			if after, up := c.Host("n2"); !up || (after.PID != before.PID) != tt.dies {
				t.Errorf("n2 is up %t, with process %d before and %d after", up, before.PID, after.PID)
			}
			c.AwaitWrites()
			if again := faulttest.Heal(t, f, c); !again.Skipped || c.Board().Taken() != nil {
				t.Errorf("heal again: %+v, board %v", again, c.Board().Taken())
			}
		})
	}
}

func TestMalfunctionThatNobodyMeetsIsNotProven(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 1)
	f := faulttest.MakeFault(t, Error, history.PlannedFault{
		Target: fault.All, Args: map[string]string{argNth: "1", argPath: "no-such-file"}, For: history.Duration(20 * time.Millisecond),
	})
	const want = "faulty disk on n1: so far, 0 of 0 fsyncs failed with EIO on n1"
	if e := faulttest.Inject(t, f, c); e.Proven || e.Summary != want {
		t.Errorf("inject: %+v, want not proven, and %q", e, want)
	}
	faulttest.Heal(t, f, c)
}

func TestDamageIsMetAtTheStart(t *testing.T) {
	for name, tt := range map[string]struct {
		kind fault.Kind
		args map[string]string
	}{
		"flipped":     {BitFlip, map[string]string{argPath: faulttest.SyncedFile}},
		"truncated":   {Truncate, map[string]string{argBytes: "99", argPath: faulttest.SyncedFile}},
		"lost":        {BadWrite, map[string]string{argPath: faulttest.SyncedFile}},
		"misdirected": {BadWrite, map[string]string{argMode: writeMisdirected, argPath: faulttest.SyncedFile}},
	} {
		t.Run(name, func(t *testing.T) {
			c := faulttest.NewDiskCluster(t, 3)
			f := faulttest.MakeFault(t, tt.kind, history.PlannedFault{ID: 1, Target: fault.One, Args: tt.args})
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != 1 || !strings.Contains(e.Summary, faulttest.SyncedFile+" on "+e.Nodes[0]) {
				t.Fatalf("inject: %+v", e)
			}
			hit := e.Nodes[0]
			if c.Size(hit, faulttest.SyncedFile)%faulttest.RecordSize == 0 && tt.kind.Name == "truncate" {
				t.Error("nothing was cut off")
			}
			healed := faulttest.Heal(t, f, c)
			if want := hit + " stays down: " + "it refuses to start with its damaged data"; !healed.Proven || !strings.Contains(healed.Summary, want) {
				t.Errorf("heal: %+v, want %q", healed, want)
			}
			if _, up := c.Host(hit); up || c.Board().Free(hit) || !c.Board().Damaged(hit) {
				t.Errorf("%s: up %t, board %v", hit, up, c.Board().Taken())
			}
			again := faulttest.MakeFault(t, tt.kind, history.PlannedFault{ID: 2, Target: fault.One, Args: tt.args})
			if e := faulttest.Inject(t, again, c); !e.Skipped || !strings.Contains(e.Summary, "1 of 3 nodes already have damaged data") {
				t.Errorf("a second node was damaged: %+v", e)
			}
			for _, node := range c.Nodes() {
				if _, up := c.Host(node); up != (node != hit) {
					t.Errorf("%s: up %t", node, up)
				}
			}
		})
	}
}

func TestDamageWithoutAFileHeals(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 3)
	f := faulttest.MakeFault(t, Truncate, history.PlannedFault{Target: fault.One, Args: map[string]string{argBytes: "1", argPath: "no-such-file"}})
	if _, err := f.Inject(t.Context(), c, faulttest.Random()); err == nil || !strings.Contains(err.Error(), "no-such-file") {
		t.Errorf("inject: %v", err)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v", e, c.Board().Taken())
	}
}

func TestBadWriteSparesANodeThatWritesNothing(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 3)
	f := faulttest.MakeFault(t, BadWrite, history.PlannedFault{Target: fault.Leader, Args: map[string]string{argPath: "no-such-file"}})
	if e := faulttest.Inject(t, f, c); !e.Skipped || !fault.Available(c, "n2") || c.Board().Damaged("n2") {
		t.Errorf("inject: %+v, board %v", e, c.Board().Taken())
	}
}

func TestSwarmsLoseWritesOnlyOnSystemsWithChecksums(t *testing.T) {
	swarm := fault.Setting{Test: history.Test{Nodes: 3}}
	named, claimed := swarm, swarm
	named.Planned.Kind, claimed.Abilities = BadWrite.Name, []string{AbilityChecksums}
	if BadWrite.Fits(swarm) == nil || BadWrite.Fits(named) != nil || BadWrite.Fits(claimed) != nil {
		t.Errorf("unclaimed: %v; named: %v; claimed: %v", BadWrite.Fits(swarm), BadWrite.Fits(named), BadWrite.Fits(claimed))
	}
}

func TestDiskFaultsNeedALossyDisk(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	for _, k := range diskKinds {
		if err := k.Able(c); err == nil || !strings.Contains(err.Error(), "--disk") {
			t.Errorf("%s without a lossy disk: %v", k.Name, err)
		}
	}
	on := faulttest.NewDiskCluster(t, 1)
	if err := ableDisk(on); err != nil {
		t.Error(err)
	}
}

// unmounted is a cluster on other machines whose disks were never mounted.
type unmounted struct{ fault.Cluster }

func (unmounted) RemoteDisk(string) (remote.Ref[*lossyfs.FS], bool) {
	return remote.Ref[*lossyfs.FS]{}, true
}

func TestADiskThatWasNeverMountedHasNoCrashPoints(t *testing.T) {
	if points := Points(unmounted{}, []string{"n1"}, nil); len(points) > 0 {
		t.Errorf("got %v", points)
	}
}

func TestDiskFaultsRefuseBadPlans(t *testing.T) {
	for _, bad := range []struct {
		kind    fault.Kind
		target  string
		args    string // name=value ...
		mention string
	}{
		{BadWrite, fault.One, "mode=torn", "invalid bad-write argument mode"},
		{Power, "everything", "", "invalid power target"},
		{Power, fault.One, "loss=some", "invalid power argument loss"},
		{Error, fault.One, "", "disk-error needs exactly one of nth"},
		{Error, fault.One, "nth=1 share=0.1", "disk-error needs exactly one of nth"},
		{Error, fault.One, "nth=0", "invalid disk-error argument nth"},
		{Error, fault.One, "share=2", "invalid disk-error argument share"},
		{Error, fault.One, "op=mmap nth=1", "invalid disk-error argument op"},
		{Error, fault.One, "nth=1 path=[", "invalid disk-error argument path"},
		{Error, fault.One, "nth=1 delay=1s", "invalid disk-error argument"},
		{Full, fault.One, "share=0", "invalid disk-full argument share"},
		{Slow, fault.One, "", "missing disk-slow argument delay"},
		{Slow, fault.One, "mode=stall delay=1s", "invalid disk-slow argument"},
		{Slow, fault.One, "mode=crawl", "invalid disk-slow argument mode"},
		{BitFlip, fault.All, "", "invalid bit-flip target"},
		{BitFlip, fault.All, "mode=read nth=1", "invalid bit-flip target"},
		{BitFlip, fault.One, "mode=write", "invalid bit-flip argument mode"},
		{BitFlip, fault.One, "nth=1", "invalid bit-flip argument"},
		{Truncate, fault.One, "", "invalid truncate argument bytes"},
		{Truncate, fault.One, "bytes=-1", "invalid truncate argument bytes"},
	} {
		p := history.PlannedFault{Kind: bad.kind.Name, Target: bad.target, Args: make(map[string]string)}
		for _, arg := range strings.Fields(bad.args) {
			name, value, _ := strings.Cut(arg, "=")
			p.Args[name] = value
		}
		if _, err := bad.kind.New(p); err == nil || !strings.Contains(err.Error(), bad.mention) {
			t.Errorf("%s %s %s: %v, which should mention %q", p.Kind, bad.target, bad.args, err, bad.mention)
		}
	}
}

func TestDiskFaultsAreDrawnAsTheyAreAllowed(t *testing.T) {
	r := faulttest.Random()
	for _, k := range diskKinds {
		args := make(map[string]bool)
		for range 500 {
			p := k.Draw(r, k.Targets)
			p.Kind = k.Name
			if _, err := k.New(p); err != nil {
				t.Fatalf("%s %v: %v", p, p.Args, err)
			}
			for name := range p.Args {
				args[name] = true
			}
		}
		t.Logf("%s draws %v", k.Name, slices.Sorted(maps.Keys(args)))
	}
}

// TestBadDisksKeepAQuorum has a board that keeps one, over which a node is started again though
// none is left.
func TestBadDisksKeepAQuorum(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 3)
	faulttest.KeepQuorum(c)
	f := faulttest.MakeFault(t, Full, history.PlannedFault{Target: fault.All, For: history.Duration(10 * time.Second)})
	e := faulttest.Inject(t, f, c)
	if !e.Proven || len(e.Nodes) != 1 {
		t.Fatalf("inject: %+v, want one of three nodes", e)
	}
	other := c.Nodes()[0]
	if other == e.Nodes[0] {
		other = c.Nodes()[1]
	}
	faulttest.Check(t, c.Kill(t.Context(), other))
	if healed := faulttest.Heal(t, f, c); !strings.Contains(healed.Summary, e.Nodes[0]+" had exited and was restarted") {
		t.Errorf("heal: %+v", healed)
	}
}

// TestHealedDiskLeavesNothing looks beside the data for what a fault may have left.
func TestHealedDiskLeavesNothing(t *testing.T) {
	c := faulttest.NewDiskCluster(t, 1)
	for id, k := range []fault.Kind{Power, Full} {
		f := faulttest.MakeFault(t, k, history.PlannedFault{ID: id + 1, Target: fault.All, For: history.Duration(time.Second)})
		faulttest.Inject(t, f, c)
		faulttest.Heal(t, f, c)
	}
	faulttest.Check(t, c.Kill(context.Background(), "n1"))
	entries, err := os.ReadDir(c.Mounts["n1"].Mountpoint())
	faulttest.Check(t, err)
	for _, e := range entries {
		if e.Name() != faulttest.SyncedFile && e.Name() != faulttest.LooseFile {
			t.Errorf("%s is left in the data", filepath.Join("n1", e.Name()))
		}
	}
}
