//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/need"
)

const python = "/usr/bin/python3"

// script returns a job that runs Python in place of the harness.
func script(t *testing.T, seed int64, text string) Job {
	t.Helper()
	need.Program(t, python)
	need.Machine(t, Able(t.Context()))
	return Job{
		Test: history.Test{Nodes: 1, Seed: seed}, Dir: t.TempDir(), Cache: scans,
		Harness: []string{python, "-S", "-c", text}, Env: []string{"PATH=/usr/bin:/bin"}, WorkDir: "/",
	}
}

func output(t *testing.T, j Job) string {
	t.Helper()
	var printed strings.Builder
	if _, err := Run(t.Context(), j, nil, &printed); err != nil {
		t.Fatalf("%v\n%s", err, &printed)
	}
	return printed.String()
}

// machineCode defines call, which executes some instructions and returns RAX.
const machineCode = `
import ctypes, mmap
def call(code):
    page = mmap.mmap(-1, 4096, prot=7)
    page.write(code + b"\xc3")
    return ctypes.CFUNCTYPE(ctypes.c_uint64)(ctypes.addressof(ctypes.c_char.from_buffer(page)))()
`

func TestTheSeedDecidesEverything(t *testing.T) {
	t.Parallel()
	const text = `
import os, time
print(os.urandom(8).hex(), open("/dev/urandom", "rb").read(8).hex(), hash("text"))
time.sleep(3600)
open("/tmp/file", "w").close()
print(id(os), os.getpid(), time.time(), time.monotonic(), os.stat("/tmp/file"), os.times(), os.cpu_count(), os.uname())
`
	first, again, other := output(t, script(t, 1, text)), output(t, script(t, 1, text)), output(t, script(t, 2, text))
	if first != again {
		t.Errorf("one seed printed\n%s\nand then\n%s", first, again)
	}
	for i, random := range strings.Fields(first)[:3] {
		if strings.Fields(other)[i] == random {
			t.Errorf("two seeds both have %s", random)
		}
	}
}

func TestProgramsCannotReachThisMachine(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dir := t.TempDir()
	j := script(t, 1, fmt.Sprintf(`
import socket
for attempt in lambda: socket.create_connection(("127.0.0.1", %d)), lambda: open(%q + "/file", "w"):
    try: attempt()
    except OSError as e: print(e.strerror)
`, listener.Addr().(*net.TCPAddr).Port, dir))
	j.Binds = []Bind{{From: dir, To: dir}}
	if got := output(t, j); got != "Connection refused\nRead-only file system\n" {
		t.Errorf("got %q", got)
	}
	if _, err := os.Stat(filepath.Join(dir, "file")); err == nil {
		t.Error("the program has created a file on this machine")
	}
}

// The loop looks at a flag in 50 places, and returns the number of the place that saw it set.
func TestASpinLoopIsLeftAtTheSamePlace(t *testing.T) {
	t.Parallel()
	const text = machineCode + `
import struct, threading, time
flag = ctypes.c_uint8()
look = lambda i: b"\xb8" + struct.pack("i", i) + b"\x80\x3a\x00\x74\x01\xc3" # mov eax, i; cmp [rdx], 0; je +1; ret
body = b"".join(map(look, range(50)))
code = b"\x48\xba" + struct.pack("Q", ctypes.addressof(flag)) + body + b"\xe9" + struct.pack("i", -len(body) - 5)
places = set()
for _ in range(3):
    flag.value = 0
    threading.Timer(0.0002, setattr, (flag, "value", 1)).start()
    places.add(call(code))
print(len(places))
`
	expect(t, script(t, 1, text), "1\n")
}

// The loop counts down in memory, and has the same registers in each iteration.
func TestALongComputationIsNotInterrupted(t *testing.T) {
	t.Parallel()
	const text = machineCode + `
import struct, time
counter = ctypes.c_uint64(200_000_000)
began = time.monotonic()
# lock dec [rdx]; jz +4; xor eax, eax; jmp back
call(b"\x48\xba" + struct.pack("Q", ctypes.addressof(counter)) + b"\xf0\x48\xff\x0a\x74\x04\x31\xc0\xeb\xf6")
print(counter.value, time.monotonic() - began < 20e-6)
`
	expect(t, script(t, 1, text), "0 True\n")
}

func TestWhatCannotBeSimulatedIsAnError(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text, want string
		slow       bool
	}{
		"an unknown call": {text: "import ctypes; ctypes.CDLL(None).msgget(0, 0)", want: "on rift uses the system call msgget, which is not simulated"},
		"a deadlock":      {text: "import signal; signal.pause()", want: "all programs are waiting for each other"},
		"an endless loop": {text: machineCode + `call(b"\xeb\xfe")`, want: "has waited for 1m0s in a loop without a system call, at ", slow: true},
		// It increments a word below the stack pointer, so only the memory changes.
		"a loop that counts": {text: machineCode + `call(b"\x48\xff\x44\x24\xf0\x31\xc0\xeb\xf7")`, want: "has computed for 10s without a system call, at ", slow: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.slow {
				need.Full(t)
			}
			if _, err := Run(t.Context(), script(t, 1, c.text), nil, os.Stderr); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestInterruption(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, err := Run(ctx, script(t, 1, "import time\nwhile True: time.sleep(1)"), func(now time.Duration) {
		if now > time.Second {
			interrupt()
		}
	}, os.Stderr)
	if !errors.Is(err, harness.ErrInterrupted) {
		t.Errorf("got %v", err)
	}
}

func TestOnlyARefusalGetsAdvice(t *testing.T) {
	plain := ErrUnavailable.Error() + ": cause"
	for errno, advised := range map[syscall.Errno]bool{0: false, syscall.EEXIST: false, syscall.EPERM: true, syscall.ENOSYS: true} {
		if err := unavailable("cause", errno); !errors.Is(err, ErrUnavailable) || (err.Error() != plain) != advised {
			t.Errorf("%v: got %v", errno, err)
		}
	}
}
