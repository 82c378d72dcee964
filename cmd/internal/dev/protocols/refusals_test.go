package protocols

import (
	"strings"
	"testing"
)

func TestARefusedReadIsNoMissingKey(t *testing.T) {
	const file = `program: ./server
port: 8080
nodes: 1
proto: kv.proto
grpc:
  read: {call: KV/Get, body: {key: $KEY}, value: .value}
  write: {call: KV/Put, body: {key: $KEY, value: $VALUE}, fail: ['"success":false']}
`
	const run = "sim kv.yaml -w register --nemesis none --time 3s --rate 60 --seed 1"
	p := newProject(t, "./testdata/refuser", file)
	p.write("kv.proto", `syntax = "proto3";
service KV { rpc Get(Request) returns (Response); rpc Put(Request) returns (Response); }
message Request { string value = 1; string key = 2; }
message Response { string value = 1; bool success = 2; }`)
	p.rift(0, "client kv.yaml --check --cluster sim", "warning: grpc.read ignores .success", "`success: {.success: true}`")
	p.rift(0, run)
	p.write("kv.yaml", strings.Replace(file, "value: .value", "value: .value, success: {.success: true}", 1))
	p.rift(0, run)
}
