package nodecmd

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestAnIdleNodeFreesTheSpaceOfCompactedValues(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := launch(t, "-id", "n1", "-pprof", dir)
	files := func() int {
		paths, _ := filepath.Glob(filepath.Join(dir, "values", "*.value")) // the pattern is valid
		return len(paths)
	}
	for i := range 40 {
		p.must("PUT", fmt.Sprint("/v1/kv/k", i), strings.Repeat("v", 64<<10))
	}
	if files() == 0 {
		t.Fatal("the values are not on the disk")
	}
	p.must("DELETE", "/v1/kv?prefix=k", "")
	p.must("POST", "/v1/compact?revision="+revisionIn(t, p.must("GET", "/v1/status", "")), "")
	p.await("the values' files are gone", func() bool {
		p.must("GET", "/debug/pprof/heap?gc=1", "") // an idle node collects every two minutes
		return files() == 0
	})
}

// BenchmarkValues writes 1 GiB of values of 64 KiB to one node, kills it, and starts it again, for
// each place where values can be kept. It says how fast that was, and how much memory the node took
// at most, each time.
//
//	go test ./cmd/nodecmd -run '^$' -bench Values -benchtime 1x
func BenchmarkValues(b *testing.B) {
	const size, values, writers = 64 << 10, 1 << 14, 8
	for _, place := range []string{"0", "1KiB"} {
		b.Run(place, func(b *testing.B) {
			for b.Loop() {
				args := []string{"-id", "n1", "-spill-bytes", place, b.TempDir()}
				p := launch(b, args...)
				began := time.Now()
				var all sync.WaitGroup
				for w := range writers {
					all.Go(func() {
						value := make([]byte, size)
						rand.NewChaCha8([32]byte{byte(w)}).Read(value) // never fails
						for i := w; i < values; i += writers {
							copy(value, fmt.Sprintf("%08d", i))
							if err := p.put(fmt.Sprintf("k%d", i), value); err != nil {
								b.Error(err)
								return
							}
						}
					})
				}
				all.Wait()
				b.ReportMetric(size*values/time.Since(began).Seconds()/(1<<20), "MiB/s")
				b.ReportMetric(p.mostMemory(), "MiB")
				p.kill()
				began = time.Now()
				p = launch(b, args...)
				p.await("the node serves what it had", func() bool {
					answer, _ := p.request("GET", "/v1/kv/k9?raw=true", "")
					return strings.HasPrefix(answer, "00000009") && len(answer) == size
				})
				b.ReportMetric(time.Since(began).Seconds(), "s/start")
				b.ReportMetric(p.mostMemory(), "MiB-started")
				p.kill()
			}
		})
	}
}

func (p *process) put(key string, value []byte) error {
	r, err := http.NewRequest(http.MethodPut, "http://"+p.http+"/v1/kv/"+key, bytes.NewReader(value))
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("put %s: %s", key, answer.Status)
	}
	return nil
}

// mostMemory is how much memory the process has had at most, in MiB.
func (p *process) mostMemory() float64 {
	p.t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Process.Pid))
	if err != nil {
		p.t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kB float64
	if _, err := fmt.Sscanf(rest, "%f kB", &kB); err != nil {
		p.t.Fatalf("read the memory of the process: %v", err)
	}
	return kB / 1024
}
