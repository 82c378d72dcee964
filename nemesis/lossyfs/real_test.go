//go:build linux

package lossyfs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// durable makes the files that each scene begins with. All are synced.
const durable = `write wal 0 16384 a; write seg.tmp 0 100 b; write old 0 100 o;
	truncate sparse 16384; fallocate reserved 0 16384; mkdir d; write d/in 0 100 i; mkdir e`

// renewed changes names without syncing their folders.
const renewed = "mv seg.tmp seg.new; rm old; open fresh; write d/new 0 100 n; "

// scenes has the calls of programs before a power failure. See script.step for the commands.
var scenes = []string{
	renewed,
	renewed + "fsync wal",
	renewed + "write wal 8192 4096 w; fsync wal",
	renewed + "write wal 8192 4096 w; fdatasync wal",
	renewed + "write wal 8192 9000 w; fdatasync wal",
	renewed + "write sparse 8192 4096 w; fdatasync sparse",
	renewed + "write reserved 8192 100 w; fdatasync reserved; mv wal wal2; write reserved 8292 100 x; fdatasync reserved",
	renewed + "truncate wal 4096; fdatasync wal",
	renewed + "chmod wal; fsync wal",
	renewed + "chmod wal; fdatasync wal",
	renewed + "fdatasync fresh",
	renewed + "fsync seg.new",
	renewed + "fdatasync seg.new",
	renewed + "fsync .",
	renewed + "fsync e",
	"write wal 8192 4096 w; fsync wal; " + renewed + "fsync wal",
	"truncate wal 0; write wal 0 50 w; chmod old; fsync old",
	"write new 0 100 n; fsync new; mv new wal; chmod old; fdatasync old",
	"mv d/in e/in; fsync e",
	"mv d e/d; fsync .",
	"ln wal e/wal; rm wal; fsync e/wal",
	"mkdir n; write n/f 0 100 f; open n/g; fsync n/f",
	"write new 0 100 n; fsync new; mv new wal; fsync old; write old 0 1 p",
	"write new 0 100 n; fsync new; mv new wal; open fresh; write old 0 1 p; fsync old",
	"write new 0 100 n; fsync new; rm old; mv new e/new; write wal 0 1 p; fdatasync wal",
}

// TestAgainstRealDisks plays the scenes on real file systems and on their models, and compares the
// files after a power failure.
func TestAgainstRealDisks(t *testing.T) {
	need.Full(t)
	for _, model := range []Model{Ext4, XFS, Btrfs} {
		t.Run(string(model), func(t *testing.T) {
			need.FUSE(t)
			modelled := playOnModel(t, model, scenes)
			left := scenes
			// A real file system sometimes also commits by itself, and then keeps more than it has
			// to. So the scene is played up to three times.
			for try := 1; len(left) > 0; try++ {
				var differ []string
				for scene, got := range newRealDisk(t, model).crash(durable, left) {
					if got == modelled[scene] {
						continue
					}
					differ = append(differ, scene)
					if try == 3 {
						t.Errorf("%s\nfiles on %s        %s\nfiles on its model %s", scene, model, got, modelled[scene])
					}
				}
				if left = differ; try == 3 {
					break
				}
			}
		})
	}
}

// playOnModel plays each scene on a lossy file system, and returns the files after a power failure.
func playOnModel(t *testing.T, model Model, scenes []string) map[string]string {
	left := make(map[string]string)
	for _, scene := range scenes {
		dir := t.TempDir()
		o := Options{Backing: filepath.Join(dir, "live"), Mountpoint: filepath.Join(dir, "mnt"), Model: model}
		mkdir(t, o.Backing)
		mkdir(t, o.Mountpoint)
		f := mount(t, o)
		play(t, o.Mountpoint, durable)()
		if err := f.Close(); err != nil { // loses nothing
			t.Fatal(err)
		}
		f = mount(t, o)
		end := play(t, o.Mountpoint, scene)
		if _, err := f.PowerFail(All, nil); err != nil {
			t.Fatal(err)
		}
		end()
		left[scene] = tree(t, o.Backing)
	}
	return left
}

func shell(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
}

// script is a simulated program. It keeps all its files open.
type script struct {
	dir  string
	open map[string]*os.File // by their current names
	all  []*os.File
}

// play runs a script in a folder. The returned function closes its files.
func play(t *testing.T, dir, text string) (end func()) {
	t.Helper()
	s := &script{dir: dir, open: make(map[string]*os.File)}
	for line := range strings.SplitSeq(text, ";") {
		if words := strings.Fields(line); len(words) > 0 {
			if err := s.step(words[0], words[1], words[2:]); err != nil {
				t.Fatalf("%s: %v", line, err)
			}
		}
	}
	return func() {
		for _, f := range s.all {
			f.Close()
		}
	}
}

// step runs one command for a file or folder.
func (s *script) step(command, name string, args []string) error {
	path := filepath.Join(s.dir, name)
	switch command {
	case "commit":
		return commit(path)
	case "mv":
		s.open[args[0]] = s.open[name]
		delete(s.open, name)
		return os.Rename(path, filepath.Join(s.dir, args[0]))
	case "ln":
		return os.Link(path, filepath.Join(s.dir, args[0]))
	case "rm":
		delete(s.open, name)
		return os.Remove(path)
	case "mkdir":
		return os.Mkdir(path, 0o755)
	case "chmod":
		return os.Chmod(path, 0o600)
	}
	f, err := s.file(name)
	if err != nil {
		return err
	}
	numbers := make([]int64, 2)
	for i := range min(len(args), 2) {
		if numbers[i], err = strconv.ParseInt(args[i], 10, 64); err != nil {
			return err
		}
	}
	switch command {
	case "open":
		return nil
	case "write": // arguments: offset, number of bytes, letter to repeat
		// A write in the same tick of the clock as the one before would not change the file's
		// times.
		for last := coarseTime(); coarseTime() == last; {
			runtime.Gosched()
		}
		_, err := f.WriteAt([]byte(strings.Repeat(args[2], int(numbers[1]))), numbers[0])
		return err
	case "flush": // arguments: offset, number of bytes; 0 means all
		return flush(f, numbers[0], numbers[1])
	case "truncate":
		return f.Truncate(numbers[0])
	case "fallocate":
		return unix.Fallocate(int(f.Fd()), 0, numbers[0], numbers[1])
	case "fsync":
		return f.Sync()
	case "fdatasync":
		return unix.Fdatasync(int(f.Fd()))
	}
	return errors.New("unknown command")
}

// file returns the open file with a name. It opens or creates the file if necessary.
func (s *script) file(name string) (*os.File, error) {
	if f := s.open[name]; f != nil {
		return f, nil
	}
	path := filepath.Join(s.dir, name)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if errors.Is(err, unix.EISDIR) {
		f, err = os.Open(path)
	}
	if err == nil {
		s.open[name], s.all = f, append(s.all, f)
	}
	return f, err
}

// tree returns the names in a folder and the content of files as text. Repeated bytes are counted,
// as in "d/ d/in:i100 empty:".
func tree(t *testing.T, dir string) string {
	t.Helper()
	var entries []string
	if err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil || e.IsDir() {
			entries = append(entries, name+"/")
			return err
		}
		b, err := os.ReadFile(path)
		entries = append(entries, name+":"+runs(b))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(entries, " ")
}

// runs returns each repeated byte with its count, as in "o160z16". A z stands for zeros.
func runs(b []byte) (text string) {
	for len(b) > 0 {
		n := 1
		for n < len(b) && b[n] == b[0] {
			n++
		}
		text, b = text+fmt.Sprintf("%c%d", cmp.Or(b[0], 'z'), n), b[n:]
	}
	return text
}
