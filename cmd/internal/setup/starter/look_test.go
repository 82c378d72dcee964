package starter

import (
	"strings"
	"testing"
)

func TestASidecarIsNotTakenForTheStore(t *testing.T) {
	for services, want := range map[string][]string{
		"{traces: {image: tracer}}":                 {"Testing the program ./kv with", "--compose compose.yaml"},
		"{traces: {image: tracer}, kv: {build: .}}": {"Testing the service kv of compose.yaml with", "--service traces, --program ./kv"},
	} {
		dir := folder(t, "compose.yaml", "services: "+services, "main.go", "package main\n")
		if got := Look(dir).Choice(dir); !strings.HasPrefix(got, want[0]) || !strings.HasSuffix(got, want[1]) {
			t.Errorf("%s: got %q", services, got)
		}
	}
}
