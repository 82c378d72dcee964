package values

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/need"
)

// patience bounds every wait of these tests; none passes or fails by how long something takes.
const patience = time.Minute

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("in vain: %s", what)
		}
	}
}

// open makes a store that must not fail.
func open(t *testing.T, dir string, least int) *Store {
	t.Helper()
	s, err := Open(dir, least, func(err error) { t.Errorf("the disk fails: %v", err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func randomText(r *rand.Rand, length int) string {
	b := make([]byte, length)
	// A stream cipher fills it in assembly, which the race detector does not slow down.
	key := make([]byte, aes.BlockSize)
	binary.LittleEndian.PutUint64(key, r.Uint64())
	block, _ := aes.NewCipher(key) // the key has a valid size
	cipher.NewCTR(block, key).XORKeyStream(b, b)
	return string(b)
}

func TestTextsStayAsTheyAre(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	dir := t.TempDir()
	for range 2 { // the second store begins where the first has left something
		s := open(t, dir, 100)
		var texts []string
		var kept []Value
		for i := range need.Rounds(300) {
			length := []int{0, 99, 100, 1000, 70_000, 1 << 20}[min(i%7, 5)]
			texts = append(texts, randomText(r, length))
			kept = append(kept, s.Keep(Of(texts[i])))
			if onDisk := kept[i].record != nil; onDisk != (length >= 100) {
				t.Errorf("a text of %d bytes is on the disk: %t", length, onDisk)
			}
		}
		for i, v := range kept {
			if v.Len() != len(texts[i]) || v.String() != texts[i] || !v.Is(texts[i]) || v.Is(texts[i]+"x") || s.Keep(v) != v {
				t.Fatalf("the text %d, of %d bytes, has become another", i, len(texts[i]))
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestANilStoreKeepsAllInMemory(t *testing.T) {
	s, err := Open(t.TempDir(), 0, nil)
	if err != nil || s != nil {
		t.Fatalf("got %v, %v", s, err)
	}
	if v := s.Keep(Of("text")); v.record != nil || v.String() != "text" {
		t.Errorf("got %+v", v)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// sizeOf returns how many bytes the files in a folder have.
func sizeOf(t *testing.T, dir string) (size int64) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			size += info.Size()
		} else if !errors.Is(err, fs.ErrNotExist) { // files come and go
			t.Fatal(err)
		}
	}
	return size
}

// TestTheDiskForgetsWhatNobodyHas writes four times as much as may be left of it, while some of it
// is still needed.
func TestTheDiskForgetsWhatNobodyHas(t *testing.T) {
	inBothPlaces(t, testTheDiskForgets)
}

// inBothPlaces runs a test with texts that the engine keeps, and with texts in plain files.
func inBothPlaces(t *testing.T, test func(t *testing.T, length int)) {
	t.Run("engine", func(t *testing.T) { test(t, fileBytes/2) })
	t.Run("files", func(t *testing.T) { test(t, 2*fileBytes) })
}

func testTheDiskForgets(t *testing.T, length int) {
	r := rand.New(rand.NewPCG(3, 4))
	dir := filepath.Join(t.TempDir(), "values")
	s := open(t, dir, 100)
	var texts []string
	var kept []Value
	for i := range 4 * garbageBytes / length {
		text := randomText(r, length)
		if v := s.Keep(Of(text)); i%100 == 0 {
			texts, kept = append(texts, text), append(kept, v)
		}
	}
	await(t, "the disk forgets", func() bool { runtime.GC(); return sizeOf(t, dir) < 2*garbageBytes })
	for i, v := range kept {
		if !v.Is(texts[i]) {
			t.Fatalf("the text %d has become another", i)
		}
	}
	size := uint64(len(kept) * length)
	await(t, "only the kept texts are held", func() bool { runtime.GC(); return s.Held() <= size+size/100 })
	if s.Held() < size {
		t.Errorf("%d bytes are held for texts of %d", s.Held(), size)
	}
	runtime.KeepAlive(kept)
}

// A faultyDisk keeps everything in memory, and does what it should not.
type faultyDisk struct {
	sync.Mutex
	records map[uint64][]byte
	full    bool
	read    func(number uint64) ([]byte, error)
}

func (d *faultyDisk) set(number uint64, b []byte) error {
	if d.full {
		return errors.New("no space")
	}
	d.Lock()
	defer d.Unlock()
	d.records[number] = slices.Clone(b)
	return nil
}

func (d *faultyDisk) get(number uint64) ([]byte, error) { return d.read(number) }
func (d *faultyDisk) remove(uint64, int) error          { return nil }
func (d *faultyDisk) close() error                      { return nil }

// TestWhatIsWrongIsNeverRead has the goroutine end that reads what the disk does not give as it
// was, and the owner be told.
func TestWhatIsWrongIsNeverRead(t *testing.T) {
	for name, read := range map[string]func(d *faultyDisk, number uint64) ([]byte, error){
		"a flipped bit": func(d *faultyDisk, number uint64) ([]byte, error) {
			d.records[number][7] ^= 1
			return d.records[number], nil
		},
		"another record": func(d *faultyDisk, number uint64) ([]byte, error) { return d.records[number-1], nil },
		"cut off":        func(d *faultyDisk, number uint64) ([]byte, error) { return d.records[number][:10], nil },
		"missing":        func(*faultyDisk, uint64) ([]byte, error) { return nil, errors.New("not found") },
	} {
		t.Run(name, func(t *testing.T) {
			told := make(chan error, 1)
			s, err := Open(t.TempDir(), 1, func(err error) { told <- err })
			if err != nil {
				t.Fatal(err)
			}
			d := &faultyDisk{records: map[uint64][]byte{}}
			d.read = func(number uint64) ([]byte, error) { return read(d, number) }
			s.begun.Do(func() { s.disk = d })
			s.Keep(Of("the same length"))
			v := s.Keep(Of("the right text."))
			ended := make(chan string, 1)
			go func() {
				got := "nothing"
				defer func() { ended <- got }()
				got = v.String()
			}()
			if got := <-ended; got != "nothing" {
				t.Errorf("it reads %q", got)
			}
			select {
			case err := <-told:
				if !strings.Contains(err.Error(), "read a value of 15 bytes: ") {
					t.Errorf("the owner is told: %v", err)
				}
			default:
				t.Error("the owner is not told")
			}
		})
	}
}

func TestWhatCannotBeWrittenStaysInMemory(t *testing.T) {
	var told []error
	s, err := Open(t.TempDir(), 1, func(err error) { told = append(told, err) })
	if err != nil {
		t.Fatal(err)
	}
	s.begun.Do(func() { s.disk = &faultyDisk{full: true} })
	for range 2 {
		if v := s.Keep(Of("text")); !v.Is("text") {
			t.Errorf("it has become %q", v)
		}
	}
	if len(told) != 1 {
		t.Errorf("the owner is told %v", told)
	}
}
