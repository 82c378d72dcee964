package native

import "testing"

func TestChanged(t *testing.T) {
	run := map[string]string{"/lib/libc.so.6": "aa", "/lib/ld.so": "bb", "/no/such/settings": "4 bytes", "/bin/sh": "cc", "kernel": "6.1"}
	if got := Changed(run, run); got != "" {
		t.Errorf("the same machine differs in %s", got)
	}
	replay := map[string]string{"/usr/lib/libc.so.6": "dd", "/usr/lib/ld.so": "bb", "kernel": "6.1"}
	const want = "/lib/libc.so.6 (aa, now dd), /no/such/settings (now missing)"
	if got := Changed(run, replay); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
