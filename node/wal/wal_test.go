package wal

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"
	"weak"

	"github.com/hashicorp/raft"
)

// small makes segments so short that logs have many.
var small = Options{FirstSegment: 4 << 10, MaxSegment: 8 << 10}

func open(t testing.TB, dir string) *Log {
	t.Helper()
	l, err := Open(dir, small)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func reopen(t testing.TB, l *Log) *Log {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return open(t, l.dir)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func entry(index, term uint64, data string) *raft.Log {
	e := &raft.Log{Index: index, Term: term, Type: raft.LogCommand}
	if data != "" {
		e.Data = []byte(data)
	}
	return e
}

// A model is what a log should hold.
type model struct {
	entries []*raft.Log
	values  map[string]string
}

// contents reads a whole log.
func contents(t testing.TB, l *Log) model {
	t.Helper()
	m := model{values: map[string]string{}}
	first, err := l.FirstIndex()
	must(t, err)
	last, err := l.LastIndex()
	must(t, err)
	for i := first; i != 0 && i <= last; i++ {
		var e raft.Log
		must(t, l.GetLog(i, &e))
		m.entries = append(m.entries, &e)
	}
	for key := range l.values {
		v, err := l.Get([]byte(key))
		must(t, err)
		m.values[key] = string(v)
	}
	return m
}

func (m model) equal(other model) bool {
	return maps.Equal(m.values, other.values) && slices.EqualFunc(m.entries, other.entries, func(a, b *raft.Log) bool { return reflect.DeepEqual(*a, *b) })
}

func (m model) String() string {
	var b bytes.Buffer
	for _, e := range m.entries {
		fmt.Fprintf(&b, "%d/%d(%d) ", e.Index, e.Term, len(e.Data))
	}
	return fmt.Sprint(b.String(), m.values)
}

// step changes a log and its model in one of the ways in which raft does.
func (m *model) step(t testing.TB, l *Log, r *rand.Rand) {
	t.Helper()
	first, last := uint64(0), uint64(0)
	if n := len(m.entries); n > 0 {
		first, last = m.entries[0].Index, m.entries[n-1].Index
	}
	switch what := r.IntN(20); {
	case what < 12:
		from := last + 1
		if what == 0 { // after a snapshot
			m.entries = nil
			from += 1 + r.Uint64N(100)
		}
		var more []*raft.Log
		for i := range 1 + r.Uint64N(5) {
			more = append(more, entry(from+i, r.Uint64N(1000), string(bytes.Repeat([]byte{byte(r.IntN(3))}, r.IntN(3000)))))
		}
		must(t, l.StoreLogs(more))
		m.entries = append(m.entries, more...)
	case what < 15:
		key, value := fmt.Sprint("k", r.IntN(3)), fmt.Sprint(r.Uint64())
		must(t, l.Set([]byte(key), []byte(value)))
		m.values[key] = value
	case last == 0:
	case what < 18: // a snapshot was written
		n := r.IntN(len(m.entries) + 1)
		must(t, l.DeleteRange(first, first+uint64(n)-1))
		m.entries = m.entries[n:]
	default: // another leader knows better
		n := r.IntN(len(m.entries))
		must(t, l.DeleteRange(first+uint64(n), last))
		m.entries = m.entries[:n]
	}
}

func TestALogIsAsItsModel(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		l, m := open(t, t.TempDir()), model{values: map[string]string{}}
		for i := range 150 {
			m.step(t, l, r)
			if i%10 == 0 {
				l = reopen(t, l)
			}
			if is := contents(t, l); !is.equal(m) {
				t.Fatalf("seed %d, step %d:\nthe log has  %s\nit should have %s", seed, i, is, m)
			}
		}
		if n := len(l.segments); n > 2+len(m.entries) {
			t.Errorf("seed %d: %d segments for %d entries", seed, n, len(m.entries))
		}
		must(t, l.Close())
	}
}

func TestManyWriteAtOnce(t *testing.T) {
	l := open(t, t.TempDir())
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			for n := range 50 {
				if err := l.Set(fmt.Append(nil, "k", i), fmt.Append(nil, n)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for i := range uint64(100) {
		must(t, l.StoreLog(entry(i+1, 1, "x")))
	}
	all.Wait()
	l = reopen(t, l)
	defer l.Close()
	m := contents(t, l)
	for i := range 8 {
		if v := m.values[fmt.Sprint("k", i)]; v != "49" {
			t.Errorf("k%d is %q", i, v)
		}
	}
	if len(m.entries) != 100 {
		t.Errorf("%d entries", len(m.entries))
	}
}

func TestWhatRaftMustNotDo(t *testing.T) {
	l := open(t, t.TempDir())
	defer l.Close()
	must(t, l.StoreLogs([]*raft.Log{entry(1, 1, "a"), entry(2, 1, "b"), entry(3, 1, "c")}))
	if err := l.StoreLog(entry(3, 2, "d")); err == nil {
		t.Error("an entry is stored in the place of another")
	}
	if err := l.DeleteRange(2, 2); err == nil {
		t.Error("an entry in the middle is removed")
	}
	var e raft.Log
	if err := l.GetLog(4, &e); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("%v for an entry that there is not", err)
	}
	if _, err := Open(l.dir, small); !errors.Is(err, ErrInUse) {
		t.Errorf("%v for a log that is open", err)
	}
	// the library knows it by its text
	if _, err := l.Get([]byte("x")); err == nil || err.Error() != "not found" {
		t.Errorf("%v for a key that there is not", err)
	}
}

func TestTheFirstFailureIsTheLast(t *testing.T) {
	l := open(t, t.TempDir())
	must(t, l.StoreLog(entry(1, 1, "a")))
	current := l.segments[len(l.segments)-1]
	was := current.file
	broken, err := os.Open(current.path) // for reading only
	must(t, err)
	current.file = broken
	if err := l.Set([]byte("k"), []byte("v")); err == nil {
		t.Error("a write that fails is taken for done")
	}
	current.file = was
	if err := l.StoreLog(entry(2, 1, "b")); err == nil {
		t.Error("after a failed write the next succeeds")
	}
	must(t, broken.Close())
	l = reopen(t, l)
	defer l.Close()
	if m := contents(t, l); len(m.entries) != 1 || len(m.values) != 0 {
		t.Errorf("after a failed write the log has %s", m)
	}
}

func TestALogClosesAfterItFailsToRemoveAPreparedSegment(t *testing.T) {
	l := open(t, t.TempDir())
	p := <-l.next
	must(t, os.Remove(p.file.Name()))
	l.next <- p
	if err := l.StoreLog(entry(1, 1, string(make([]byte, 2*p.size)))); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("an entry that needs a larger segment: got %v", err)
	}
	if len(l.next) == 0 {
		t.Fatal("Close would wait for the next segment forever")
	}
	must(t, l.Close())
}

// written makes a log of one segment, whose last group is long, and returns its file and what it
// held before and after that group.
func written(t testing.TB, dir string, last *raft.Log) (path string, used int64, before, after model) {
	l, err := Open(dir, Options{})
	must(t, err)
	must(t, l.StoreLogs([]*raft.Log{entry(1, 1, "a"), entry(2, 1, string(make([]byte, 3000)))}))
	must(t, l.Set([]byte("term"), []byte("1")))
	before = contents(t, l)
	used = l.segments[0].used
	must(t, l.StoreLog(last))
	after = contents(t, l)
	path = l.segments[0].path
	must(t, l.Close())
	return path, used, before, after
}

// TestATornWrite leaves any sectors of the last write as they were: the log is as before it.
func TestATornWrite(t *testing.T) {
	path, used, before, after := written(t, t.TempDir(), entry(3, 1, string(make([]byte, 2000))))
	good, err := os.ReadFile(path)
	must(t, err)
	const blocks = 5
	for torn := range 1 << blocks {
		file := slices.Clone(good)
		for i := range int64(blocks) {
			if torn&(1<<i) != 0 {
				clear(file[(used+i)*blockSize:][:blockSize])
			}
		}
		must(t, os.WriteFile(path, file, 0o600))
		l, err := Open(filepath.Dir(path), Options{})
		must(t, err)
		want := before
		if torn == 0 {
			want = after
		}
		if is := contents(t, l); !is.equal(want) {
			t.Errorf("sectors %05b lost: the log has %s, not %s", torn, is, want)
		}
		// What was removed must not come back with the next write, nor be in its way.
		must(t, l.Set([]byte("next"), []byte("x")))
		must(t, l.Close())
		l, err = Open(filepath.Dir(path), Options{})
		must(t, err)
		if l.values["next"] == nil || l.Torn() != 0 {
			t.Errorf("sectors %05b lost: after another write the log has %s", torn, contents(t, l))
		}
		must(t, l.Close())
	}
}

// TestAFlippedBitIsNamed flips each bit in turn of a log whose last entry holds whole sectors of
// zeros, which must not pass for a torn write.
func TestAFlippedBitIsNamed(t *testing.T) {
	path, used, _, after := written(t, t.TempDir(), entry(3, 1, string(make([]byte, 2000))))
	good, err := os.ReadFile(path)
	must(t, err)
	const free = 3   // blocks behind the end
	const step = 101 // bits
	for bit := 0; bit < int(used+5+free)*blockSize*8; bit += step {
		file := slices.Clone(good)
		file[bit/8] ^= 1 << (bit % 8)
		must(t, os.WriteFile(path, file, 0o600))
		l, err := Open(filepath.Dir(path), Options{})
		damage := new(DamageError)
		switch inUse := int64(bit/8/blockSize) < used+5; {
		case inUse && !errors.As(err, &damage):
			t.Fatalf("bit %d: %v", bit, err)
		case inUse && (damage.File != path || damage.Offset/blockSize != int64(bit/8/blockSize)):
			t.Errorf("bit %d is found at %d in %s", bit, damage.Offset, damage.File)
		case inUse:
			continue
		case err != nil:
			t.Fatalf("bit %d, where nothing was written: %v", bit, err)
		}
		if is := contents(t, l); !is.equal(after) {
			t.Errorf("bit %d: the log has %s", bit, is)
		}
		must(t, l.Close())
	}
}

func TestAFileThatIsCutOff(t *testing.T) {
	path, used, _, after := written(t, t.TempDir(), entry(3, 1, string(make([]byte, 2000))))
	good, err := os.ReadFile(path)
	must(t, err)
	end := (used + 5) * blockSize
	for _, size := range []int64{0, 100, blockSize, end - blockSize, end - 1, end, end + 1, end + blockSize, int64(len(good)) - 1} {
		must(t, os.WriteFile(path, good[:size], 0o600))
		l, err := Open(filepath.Dir(path), Options{})
		if size < end+blockSize { // nobody can say what was behind
			if damage := new(DamageError); !errors.As(err, &damage) {
				t.Errorf("%d of %d bytes in use are left: %v", size, end, err)
			}
			continue
		}
		must(t, err)
		if is := contents(t, l); !is.equal(after) {
			t.Errorf("cut at %d: the log has %s", size, is)
		}
		must(t, l.Close())
	}
}

// TestALostSegment removes one file after the other.
func TestALostSegment(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	for i := range uint64(60) {
		must(t, l.StoreLog(entry(i+1, 1, string(make([]byte, 1000)))))
	}
	paths := []string{}
	for _, s := range l.segments {
		paths = append(paths, s.path)
	}
	must(t, l.Close())
	if len(paths) < 4 {
		t.Fatalf("%d segments", len(paths))
	}
	if err := os.Remove(paths[1]); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, small); !errors.As(err, new(*DamageError)) {
		t.Errorf("a segment is missing: %v", err)
	}
}

// FuzzOpen changes bytes of a log: what it then holds is what it held, or Open says that it is
// damaged.
func FuzzOpen(f *testing.F) {
	path, _, before, after := written(f, f.TempDir(), entry(3, 1, string(make([]byte, 600))))
	good, err := os.ReadFile(path)
	must(f, err)
	f.Add(uint16(600), []byte("x"))
	f.Add(uint16(0), make([]byte, 512))
	f.Fuzz(func(t *testing.T, at uint16, change []byte) {
		file := slices.Clone(good)
		for i, b := range change {
			file[int(at)+i%1000] ^= b
		}
		path := filepath.Join(t.TempDir(), filepath.Base(path))
		must(t, os.WriteFile(path, file, 0o600))
		l, err := Open(filepath.Dir(path), Options{})
		if err != nil {
			if !errors.As(err, new(*DamageError)) {
				t.Fatal(err)
			}
			return
		}
		defer l.Close()
		if is := contents(t, l); !is.equal(after) && !is.equal(before) {
			t.Errorf("%q at %d: the log has %s", change, at, is)
		}
	})
}

func TestHeadersSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	for i := range uint64(2) {
		l, err := Open(dir, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if err := l.StoreLog(&raft.Log{Index: i + 1, Term: 7, Type: raft.LogBarrier}); err != nil {
			t.Fatal(err)
		}
		if h, ok := l.Header(1); !ok || h.Index != 1 || h.Term != 7 || h.Type != raft.LogBarrier {
			t.Errorf("start %d: got %+v, %t", i, h, ok)
		}
		l.Close()
	}
}

// A leader's entry is a field of the future that holds the state machine's answer.
func TestTheCacheDoesNotKeepWhatSurroundsAnEntry(t *testing.T) {
	l := open(t, t.TempDir())
	future := &struct {
		log      raft.Log
		response *[1 << 10]byte
	}{*entry(1, 1, "data"), new([1 << 10]byte)}
	response := weak.Make(future.response)
	must(t, l.StoreLog(&future.log))
	runtime.GC()
	if response.Value() != nil {
		t.Error("the response is still reachable")
	}
	if got, want := contents(t, l), (model{entries: []*raft.Log{entry(1, 1, "data")}}); !got.equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
