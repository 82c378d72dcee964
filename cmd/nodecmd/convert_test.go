package nodecmd

import (
	"os"
	"strings"
	"testing"
)

func TestToEtcdAndBack(t *testing.T) {
	dir := t.TempDir()
	p := launch(t, "-id", "n1", dir+"/old")
	p.must("PUT", "/v1/kv/city?ttl=5m", "Rome")
	p.must("POST", "/v1/txn", `{"then":[{"op":"put","key":"city","value":"Paris","content_type":"text/plain"}]}`)
	p.must("PUT", "/v1/kv/guest?ttl=1h", "ann")
	p.must("POST", "/v1/sessions?ttl=10m", "")
	if err := os.WriteFile(dir+"/first", []byte(p.must("GET", "/v1/backup", "")), 0o600); err != nil {
		t.Fatal(err)
	}
	p.kill()
	for _, step := range []struct{ args, says string }{
		{"to-etcd DIR/first DIR/etcd", `2 keys at etcd's revision 4, 1 lease, 0 users, 0 roles; authentication is off
warning: created 1 lease for 1 key with a time to live
warning: left out the content type of 1 value
warning: left out 1 session`},
		{"from-etcd -json DIR/etcd DIR/second", `"etcd_revision": 4`},
		{"restore -from DIR/second -id n1 -raddr 127.0.0.1:1 DIR/new", "restored 2 keys"},
	} {
		code, stdout, stderr := try(strings.Fields(strings.ReplaceAll(step.args, "DIR", dir))...)
		if code != 0 || !strings.Contains(stdout, step.says) {
			t.Fatalf("%s: exit %d, %s%s", step.args, code, stdout, stderr)
		}
	}
	p = launch(t, "-id", "n1", dir+"/new")
	for target, want := range map[string]string{"/v1/kv/city": "Paris", "/v1/kv/city?revision=1": "Rome", "/v1/leases": "guest"} {
		if got := p.must("GET", target, ""); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", target, got, want)
		}
	}
}
