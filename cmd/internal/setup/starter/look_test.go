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

func TestCallsAreDraftedFromTheProtoFileWithKeys(t *testing.T) {
	dir := folder(t, "main.go", "package main\n", "broken.proto", "message {",
		"raft.proto", `syntax = "proto3"; service Raft { rpc GetVote(Term) returns (Term); } message Term { int64 term = 1; }`,
		"shelf.proto", `syntax = "proto3";
			service Shelf { rpc LoadAll(Item) returns (Reply); rpc Load(Item) returns (Reply); rpc Save(Change) returns (Reply); }
			enum Code { OK = 0; NOT_LEADER = 1; }
			message Item { string name = 1; bytes content = 2; }
			message Change { Item item = 1; uint64 request_id = 2; }
			message Reply { Code result = 1; repeated Item items = 2; }`)
	files, _ := Look(dir).Files()
	for _, want := range []string{
		"proto: shelf.proto", `read: {call: Shelf/Load, body: {name: $KEY}, value: ".items[0].content", error: .result}`,
		"write: {call: Shelf/Save, body: {item: {name: $KEY, content: $VALUE}, request_id: $UNIQUE}, error: .result}",
	} {
		if !strings.Contains(files[0].Text, want) {
			t.Errorf("want %s in\n%s", want, files[0].Text)
		}
	}
}
