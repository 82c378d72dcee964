package simulation

import (
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
)

func TestASignalIsFatalIfItsHandlerEndsTheProcess(t *testing.T) {
	need.Full(t)
	testHandlers(t, "-DMASKING=SA_NODEFER")
}

func TestASignalIsFatalWithoutUnwindTables(t *testing.T) {
	need.Full(t)
	testHandlers(t, "-DMASKING=0", "-fno-asynchronous-unwind-tables", "-fomit-frame-pointer")
}

func testHandlers(t *testing.T, flags ...string) {
	need.Machine(t, native.Able(t.Context()))
	built.Program(t, "rift") // before the test leaves its directory
	store := e2e.InProject(t, map[string]string{
		"kv":      e2e.Read(t, compileC(t, "testdata/hang.c", "kv")),
		"handler": e2e.Read(t, compileC(t, "testdata/handler.c", "handler", flags...)),
		"start":   "#!/bin/sh\ncd $(dirname $0)\n./handler $2 &\nexec ./kv $1 spin\n",
		"kv.yaml": "program: ./start\nrun: [$DATA, $HOW]\noptions: {how: exit}\nport: 8080\nnodes: 1\n" +
			"http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n",
	})
	sim := func(how string) []string {
		return []string{"sim", "kv.yaml", "--store", store, "--seed", "1", "--time", "2s", "--rate", "100", "--holds", "none", "--set", "how=" + how}
	}
	for _, how := range []string{"exit", "abort", "kill"} {
		e2e.ExpectIn(t, ".", e2e.ExitInvalid, "n1 got SIGSEGV in touch", sim(how)...)
	}
	for _, how := range []string{"jump", "return"} {
		e2e.ExpectIn(t, ".", e2e.ExitValid, "VALID", sim(how)...)
	}
}
