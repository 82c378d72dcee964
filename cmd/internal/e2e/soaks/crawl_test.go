package soaks

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

func TestASoakStopsARunThatCrawlsAndSaysWhy(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "none")
	dir := filepath.Dir(file)
	const script = "#!/bin/sh\n(sleep 1; while [ $LIMIT -lt 4096 ]; do echo compacting the log; done) &\nexec ./kv \"$@\"\n"
	text := strings.Replace(e2e.Read(t, file), "./kv", "./start", 1) + "options: {limit: 1000000}\n"
	if os.WriteFile(filepath.Join(dir, "start"), []byte(strings.Replace(script, "./kv", dir+"/kv", 1)), 0o755) != nil || os.WriteFile(file, []byte(text), 0o644) != nil {
		t.Fatal("cannot write the store")
	}
	night := func(limit string) (string, int) {
		out, exit, _ := soaked(t, []string{
			"soak", file, "--store", filepath.Join(dir, limit), "--name", "night", "--cluster", "sim", "--seed", "1", "--jobs", "1", "--runs", "1",
			"-w", "register", "--nemesis", "pause", "--disk", "host", "--run-time", "30s", "--rate", "20", "--set", "limit=" + limit,
		})
		return out, exit
	}
	if out, exit := night("100"); exit == e2e.ExitValid || !strings.Contains(out, "kept logging “compacting the log”") || !strings.Contains(out, "limit=100") {
		t.Errorf("exit %d\n%s", exit, out)
	}
	if out, exit := night("5000"); exit != e2e.ExitValid {
		t.Errorf("a healthy store: exit %d\n%s", exit, out)
	}
}
