//go:build linux && amd64

package native

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/nemesis/lossyfs"
)

// The tests in this file show what only the simulation does with AIO and io_uring.

// withQueues returns a command that runs a script on the disk, with the names of lib/queues.py.
func withQueues(calls, text string) []string {
	return []string{python, "-SB", "-c", fmt.Sprintf("import sys; sys.path.insert(0, %q)\nfrom lib.queues import *\n%s", calls, text), programData}
}

func callsDir() string { return must(filepath.Abs("testdata/calls")) }

func queuesJob(t *testing.T, text string) Job {
	return scenario(t, "command", append([]string{"root"}, withQueues(callsDir(), text)...)...)
}

func TestTheSeedDecidesTheOrderOfResults(t *testing.T) {
	t.Parallel()
	orders := func(seed int64) []string {
		j := queuesJob(t, `
c, r, fd, at = Context(), Ring(), create("file", os.O_DIRECT), Memory().at
c.submit(*(c.iocb(i, c.WRITE, fd, at, 512, 512 * i) for i in range(16)))
for i in range(16): r.add(i, Op.WRITE, fd, at, 512, 512 * i)
print(c.events(16)), print(r.results(16))`)
		j.Test.Seed = seed
		return strings.Split(strings.TrimSpace(output(t, j)), "\n")
	}
	first, again, other := orders(1), orders(1), orders(2)
	if len(first) != 2 || !slices.Equal(first, again) || first[0] == other[0] || first[1] == other[1] {
		t.Errorf("seed 1 printed\n%q and\n%q, and seed 2\n%q", first, again, other)
	}
}

// Releases of Linux disagree here, so the results are those of 6.18. On 7.3, either failure cancels
// the linked request.
func TestAChainContinuesAfterAFailedSyncOrUnlink(t *testing.T) {
	t.Parallel()
	j := queuesJob(t, `
r, (_, pipe), missing = Ring(), os.pipe(), Memory(b"missing")
print(r.add(1, Op.FSYNC, pipe, flags=LINK).add(2, Op.NOP).sorted(2))
print(r.add(1, Op.UNLINKAT, -100, missing.at, flags=LINK).add(2, Op.NOP).sorted(2))`)
	expect(t, j, "[(1, 'EINVAL'), (2, 0)]\n[(1, 'ENOENT'), (2, 0)]\n")
}

func init() { scenarios["async"] = asyncScenario }

// armDisk makes the calls on some files fail, and sets a trap for the writes to another.
var armDisk = onNode("test.arm", func(_ context.Context, n *node, _ none) (none, error) {
	always := lossyfs.Chance{Share: 1}
	must(n.disk.Arm(lossyfs.Faults{Path: "bad", ReadError: always, WriteError: always, FsyncError: always}))
	n.disk.SetStage("test")
	n.disk.SetTrap(lossyfs.Filter{Stages: []string{"test"}, Before: true, Call: lossyfs.CallWrite, Path: "trapped"})
	return none{}, nil
})

// asyncScenario prints the results of requests under faults, and what a power failure leaves.
func asyncScenario(ctx context.Context, args []string) {
	n := boot(ctx, "root", "n1")[0]
	n.print(ctx, withQueues(args[0], `
for name in ["bad", "trapped", "unsynced", "dsync", "fsync", "linked"] + [f"racing{i}" for i in range(32)]:
    os.write(create(name), b"-" * 1024)
os.sync()`)...)
	must(armDisk.call(ctx, "n1", none{}))
	n.print(ctx, withQueues(args[0], `
c, r, x, fd = Context(), Ring(), Memory(b"x").at, {name: create(name, os.O_DIRECT) for name in os.listdir()}
print(c.run(c.READ, fd["bad"], x, 512), c.run(c.WRITE, fd["bad"], x, 512), c.run(c.FSYNC, fd["bad"]))
print(r.run(Op.READ, fd["bad"], x, 512), r.run(Op.WRITE, fd["bad"], x, 512), r.run(Op.FSYNC, fd["bad"]))
print(c.run(c.WRITE, fd["fsync"], x, 100), r.run(Op.WRITE, fd["fsync"], x, 100))
print(c.submit(c.iocb(1, c.WRITE, fd["trapped"], x, 512)), c.events(1, timeout=10))
c.run(c.WRITE, fd["dsync"], x, 512, flags=os.RWF_DSYNC), c.run(c.WRITE, fd["fsync"], x, 512), c.run(c.FDSYNC, fd["fsync"])
r.add(0, Op.WRITE, fd["linked"], x, 512, flags=LINK).add(0, Op.FSYNC, fd["linked"]).results(2)
for i in range(32): r.add(0, Op.WRITE, fd[f"racing{i}"], x, 512).add(0, Op.FSYNC, fd[f"racing{i}"]).results(2)
c.run(c.WRITE, fd["unsynced"], x, 512), r.run(Op.WRITE, fd["unsynced"], x, 512, 512)`)...)
	must(failDisk.call(ctx, "n1", none{}))
	must(startNode.call(ctx, "n1", none{}))
	n.print(ctx, withQueues(args[0], `
for name in "trapped", "unsynced", "dsync", "fsync", "linked": print(name, open(name).read()[::512])
print("racing", *sorted({open(f"racing{i}").read(1) for i in range(32)}))`)...)
}

// A sync that is not linked to its write covers it only sometimes.
func TestRequestsPassThroughTheDiskModel(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "async", callsDir()), "EIO EIO EIO\nEIO EIO EIO\nEINVAL EINVAL\n1 []\n"+
		"trapped --\nunsynced --\ndsync x-\nfsync x-\nlinked x-\nracing - x\n")
}

func TestWhatARingLacksIsRefusedAndListed(t *testing.T) {
	t.Parallel()
	j := queuesJob(t, `
r, probe = Ring(), Memory()
r.register(8, probe.at, 64)
print(syscall(RING_SETUP, 1, pointer("3I", 0, 0, 2)), r.run(Op.PROVIDE_BUFFERS), probe[16 + 8 * Op.PROVIDE_BUFFERS + 2], r.run(Op.ACCEPT, slot=1))`)
	var printed strings.Builder
	out, err := Run(t.Context(), j, nil, &printed)
	if err != nil || printed.String() != "EPERM EINVAL 0 EINVAL\n" {
		t.Errorf("%v\n%s", err, &printed)
	}
	for _, want := range []string{"IORING_SETUP_SQPOLL", "IORING_OP_PROVIDE_BUFFERS", "IORING_OP_ACCEPT with a direct descriptor"} {
		if !slices.ContainsFunc(out.Refused, func(s string) bool { return strings.HasPrefix(s, want) }) {
			t.Errorf("%s is not among %q", want, out.Refused)
		}
	}
}
