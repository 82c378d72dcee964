package changes

import (
	"strings"
	"testing"

	"rift/harness/need"
)

// refuses returns the edit after which the solo store responds to one kind of request with an
// error. It still passes the check of readiness.
func refuses(op string) edit {
	return edit{op + " is refused", "int status = 412;", `int status = 412; if (op == ` + op + ` && !memmem(command.p, command.len, "rift", 4)) return 500;`}
}

// skipsSyncs returns the edit after which the solo store skips one sync in so many.
func skipsSyncs(oneIn string) edit {
	return edit{"some syncs are skipped", `if (fdatasync(fd))`, `if (applied % ` + oneIn + ` && fdatasync(fd))`}
}

func TestAChangeThatRefusesAFunctionHasBrokenIt(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const flags = " --workloads set,durability,register --nemesis kill --run-time 3s --runs 3 --jobs 1 --seed 1"
	p := newProject(t, solo)
	p.must(0, "make -s && rift soak store.yaml --name monday"+flags)
	if code := p.pullRequest(refuses("CAS"), flags); code != 1 || !strings.Contains(p.read("output"), "No cas ever succeeded") {
		t.Errorf("exit code %d:\n%s", code, p.read("output"))
	}
	p.must(1, "rift soak store.yaml --name tuesday"+flags, "an earlier soak", "No cas ever succeeded")
	p.must(2, "rift soak store.yaml --store fresh"+flags, "No cas ever succeeded")
}

func TestAChangeThatLosesFarMoreIsBlamed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	lazy := edit{"syncs lag", `if (fdatasync(fd))`, `if (applied % 3 == 0 && fdatasync(fd))`}
	p := newProject(t, solo, lazy)
	p.write("store.yaml", strings.Replace(p.read("store.yaml"), `{default: "200", vary: 20..400}`, `{default: "100000"}`, 1))
	p.commit()
	if code := p.pullRequest(edit{"nothing is synced", "applied % 3 == 0", "0"}, brief); code != 1 || !strings.Contains(p.read("output"), "does less harm") {
		t.Errorf("exit code %d:\n%s", code, p.read("output"))
	}
}

func TestAPartialFixIsNotAGoodCommit(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo, noSync)
	p.write("power.plan", "at 700ms power all loss=all for 20ms\n")
	p.must(1, "make -s && rift sim store.yaml --workload set --plan power.plan --time 1s --rate 50 --concurrency 2 --seed 1")
	p.must(0, "cp -rL store/latest store/failed")
	p.commit(edit{"syncs are back", "if (0) die(\"sync log", "if (fdatasync(fd)) die(\"sync log"}, skipsSyncs("20"))
	if code, out := p.run("rift bisect store/failed -- make -s"); code != 1 && code != 125 {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	p.commit(skipsSyncs("20").reverted())
	p.must(125, "make -s && rift bisect store/failed -- true", "has not written")
}
