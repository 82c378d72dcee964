//go:build linux && amd64

package code

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"rift/harness/need"
)

var (
	sampleLock  sync.Mutex
	sampleQueue = make(chan int, 1)
)

//go:noinline
func sample() {
	sampleQueue <- 1
	<-sampleQueue
	sampleLock.Lock()
	defer sampleLock.Unlock()
}

func open(t *testing.T, path, cache string) *File {
	t.Helper()
	f, err := Open(path, "sum", cache)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// syncPlaces describes the synchronizing places of a function.
func syncPlaces(t *testing.T, f *File, name string) (all []string) {
	t.Helper()
	at := slices.IndexFunc(f.Functions, func(fn Function) bool { return Matches(name, fn.Name) })
	if at < 0 || !f.Functions[at].Own {
		t.Fatalf("%s is not among the file's own functions", name)
	}
	for _, p := range f.Places(f.Functions[at]) {
		if p.Sync {
			all = append(all, fmt.Sprint(f.Relation(f.Functions[at], p), " ", f.Line(f.Functions[at], p)))
		}
	}
	return all
}

func TestPlacesInGo(t *testing.T) {
	sample()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cache := t.TempDir()
	for _, source := range []string{"the file", "the cache"} {
		f := open(t, self, cache)
		got := syncPlaces(t, f, "code.sample")
		for _, want := range []string{"before a channel send code_test.go:25", "after a channel receive code_test.go:26"} {
			if !slices.Contains(got, want) || !f.Go {
				t.Errorf("from %s, the places are %q, which lacks %q", source, got, want)
			}
		}
		if !slices.ContainsFunc(got, func(p string) bool { return strings.HasSuffix(p, "Lock code_test.go:27") }) {
			t.Errorf("from %s, the places are %q, which lacks the lock", source, got)
		}
	}
}

func compile(t *testing.T, source string, flags ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), append([]string{"-g", "-o", program, "-x", "c", "-"}, flags...)...)
	cc.Stdin = strings.NewReader(source)
	if out, err := cc.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

func TestPlacesInC(t *testing.T) {
	const source = `#include <pthread.h>
pthread_mutex_t m; int n;
int main() {
	pthread_mutex_lock(&m);
	return __sync_add_and_fetch(&n, 1);
}`
	want := []string{"before pthread_mutex_lock <stdin>:4", "before an atomic operation <stdin>:5", "after an atomic operation <stdin>:5"}
	for _, flag := range []string{"-pie", "-no-pie", "-fno-plt", "-Wl,-z,ibtplt"} {
		if got := syncPlaces(t, open(t, compile(t, source, flag), ""), "main"); !slices.Equal(got, want) {
			t.Errorf("%s: got %q", flag, got)
		}
	}
}

// A breakpoint inside an instruction would corrupt the program.
func TestAFunctionWithDataHasNoPlaces(t *testing.T) {
	const source = `int n;
int main() { __sync_add_and_fetch(&n, 1); asm("jmp 1f; .byte 0xb8; 1: nop; nop; nop; nop"); return 0; }`
	if got := syncPlaces(t, open(t, compile(t, source), ""), "main"); got != nil {
		t.Errorf("got %q", got)
	}
}

func TestOwnFunctions(t *testing.T) {
	for name, want := range map[string]bool{
		"main.(*store).put": true, "go.etcd.io/raft/v3.(*raft).Step": true, "kv/internal/wal.Open": true, "kv.Get[net/http.Header]": true,
		"net/http.(*conn).serve": false, "runtime.mallocgc": false, "type:.eq.kv/x.T": false, "go:buildid": false, "aeshashbody": false,
		"slices.Sort[kv/x.T]": false, "google.golang.org/grpc.(*Server).Serve": false, "vendor/golang.org/x/net/idna.ToASCII": false,
		"database/wal.Open": false,
	} {
		if got := isOwnGo(name, "file.go", "kv"); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if !isOwnGo("database/wal.Open", "file.go", "database") || isOwnGo("sync/atomic.AddInt32", "file.go", "sync") {
		t.Error("a module with the name of a standard package has the wrong functions")
	}
}

func TestWantedFiles(t *testing.T) {
	for file, want := range map[string]bool{
		"/opt/kv/lib/libengine.so": true, "/usr/lib/x86_64-linux-gnu/liblmdb.so.0": true,
		"/usr/lib/x86_64-linux-gnu/libssl.so.3": false, "/lib/libz.so.1": false,
	} {
		if got := (Identity{Library: true}).Wanted(file); got != want {
			t.Errorf("the library %s: got %t", file, got)
		}
	}
	for _, file := range []string{"/usr/bin/node", "/usr/lib/kv", "/opt/jdk-tests/java", "/bin/ld-server"} {
		if !(Identity{}).Wanted(file) || (Identity{}).Interprets(file) {
			t.Errorf("the program %s is not taken for the store's", file)
		}
	}
}

func TestNames(t *testing.T) {
	const full = "example.com/kv/mvcc.(*store).compact"
	for given, want := range map[string]bool{full: true, "mvcc.(*store).compact": true, "(*store).compact": true, "compact": true, "pact": false, "": false} {
		if got := Matches(given, full); got != want {
			t.Errorf("%q: got %t", given, got)
		}
	}
	if got := Nearest("store.Compact", []string{"main.main", full}); !slices.Equal(got, []string{full}) {
		t.Errorf("the nearest names are %q", got)
	}
	for symbol, want := range map[string]string{"_ZN2kv5Store3putEPKc": "kv::Store::put", "_ZN2kv5Store3put17h0123456789abcdefE": "kv::Store::put", "put": "put"} {
		if got := readable(symbol); got != want {
			t.Errorf("%s: got %q", symbol, got)
		}
	}
}
