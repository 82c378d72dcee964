package rifttest_test

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rift/harness/rifttest"
)

// A recorder is a test whose errors are only recorded.
type recorder struct {
	testing.TB
	errors string
}

func (*recorder) Helper()                             {}
func (*recorder) Name() string                        { return "a/test name" }
func (r *recorder) Failed() bool                      { return r.errors != "" }
func (r *recorder) Error(args ...any)                 { r.errors += fmt.Sprintln(args...) }
func (r *recorder) Errorf(format string, args ...any) { r.Error(fmt.Sprintf(format, args...)) }
func (r *recorder) Fatalf(format string, args ...any) { r.Errorf(format, args...); runtime.Goexit() }

var t = new(recorder) // of the examples

// TestMain keeps the results out of the repository, which other tests read meanwhile.
func TestMain(m *testing.M) {
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		log.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "rifttest")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Chdir(dir), os.Symlink(testdata, filepath.Join(dir, "testdata"))); err != nil {
		panic(err)
	}
	m.Run()
}

func TestWhatHasNotPassedFailsTheTest(t *testing.T) {
	for want, test := range map[string]func(testing.TB){
		"missing.yaml does not exist": func(t testing.TB) { rifttest.Load(t, "missing.yaml") },
		"UNKNOWN":                     func(t testing.TB) { rifttest.Load(t, "node").Seed(t, 1, "--nemesis=kill", "--nodes=1", "--time=1ms") },
		"has no test cases":           func(t testing.TB) { rifttest.Regress(t, "store") },
		"/rift replay /":              func(t testing.TB) { rifttest.Regress(t, "testdata/broken.json") },
	} {
		r, done := new(recorder), make(chan struct{})
		go func() {
			defer close(done)
			test(r)
		}()
		if <-done; !strings.Contains(r.errors, want) {
			t.Errorf("the errors lack %q: %s", want, r.errors)
		}
	}
}
