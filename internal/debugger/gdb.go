package debugger

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"rift/internal/base/lists"
)

// Responses of the protocol.
const (
	unknown = ""
	done    = "OK"
	refused = "E01"
)

// Serve responds to gdb on a connection, until that leaves.
func Serve(conn io.ReadWriter, s *Session) error {
	g := server{Session: s, connection: newConnection(conn)}
	for {
		request, err := g.receive()
		if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || request == "k" {
			return nil
		}
		response := unknown
		if err == nil && request != "" {
			response, err = g.respond(request[0], request[1:])
		}
		if err == nil {
			err = g.send(response)
		}
		if err != nil {
			return err
		}
	}
}

type server struct {
	*Session
	connection
	reads, moves int // the threads that gdb has selected for those; 0 means the current one
}

func (g *server) respond(kind byte, rest string) (string, error) {
	switch kind {
	case '?':
		return g.stopped(), nil
	case 'q':
		return g.query(rest), nil
	case 'H':
		return g.selectThread(rest), nil
	case 'T':
		if _, ok := g.thread(number(rest)); !ok {
			return refused, nil
		}
		return done, nil
	case 'g':
		t, _ := g.thread(g.reads)
		return hex.EncodeToString(t.registers()), nil
	case 'm':
		data, err := g.Read(span(rest))
		if len(data) == 0 {
			return refused, err
		}
		return hex.EncodeToString(data), err
	case 'G', 'P', 'M', 'X': // they would change the run
		return refused, nil
	case 'Z', 'z':
		return g.setPoint(kind == 'Z', rest), nil
	case 'v':
		return g.resume(rest)
	case 'b':
		if t, _ := g.thread(g.moves); rest == "s" {
			return g.moved(g.Backward(t.ID))
		}
		return g.moved(g.Backward(0))
	case 'D':
		return done, nil
	}
	return unknown, nil
}

// number parses a hexadecimal number. It returns 0 for -1, which stands for all threads.
func number(text string) int {
	n, _ := strconv.ParseUint(text, 16, 31)
	return int(n)
}

// span parses "ADDRESS,LENGTH".
func span(text string) Span {
	start, length, _ := strings.Cut(text, ",")
	address, _ := strconv.ParseUint(start, 16, 64) // nothing is mapped at 0
	return Span{address, min(number(length), maxPacket/2)}
}

// thread returns the thread with an ID, or else the current one and false.
func (g *server) thread(id int) (Thread, bool) {
	find := func(id int) int { return slices.IndexFunc(g.Threads, func(t Thread) bool { return t.ID == id }) }
	if at := find(id); at >= 0 {
		return g.Threads[at], true
	}
	return g.Threads[find(g.Thread)], false
}

func (g *server) selectThread(request string) string {
	if id, forReads := strings.CutPrefix(request, "g"); forReads {
		g.reads = number(id)
	} else {
		g.moves = number(strings.TrimPrefix(request, "c"))
	}
	return done
}

func (g *server) query(request string) string {
	name, rest, _ := strings.Cut(strings.Replace(request, ",", ":", 1), ":")
	switch name {
	case "Supported":
		return fmt.Sprintf("PacketSize=%x;qXfer:auxv:read+;swbreak+;ReverseContinue+;ReverseStep+", maxPacket)
	case "Attached": // gdb then leaves without asking to kill the process
		return "1"
	case "C":
		return fmt.Sprintf("QC%x", g.Thread)
	case "fThreadInfo":
		return "m" + lists.Join(g.Threads, ",", func(t Thread) string { return fmt.Sprintf("%x", t.ID) })
	case "sThreadInfo":
		return "l"
	case "ThreadExtraInfo":
		t, _ := g.thread(number(rest))
		return hex.EncodeToString([]byte(t.Name))
	case "Xfer":
		if offset, ok := strings.CutPrefix(rest, "auxv:read::"); ok { // it always fits
			offset, _, _ = strings.Cut(offset, ":")
			return "l" + string(g.Vector[min(number(offset), len(g.Vector)):])
		}
	}
	return unknown
}

// setPoint adds or removes a breakpoint, or a watchpoint for writes.
func (g *server) setPoint(add bool, request string) string {
	kind, rest, _ := strings.Cut(request, ",")
	switch s := span(rest); kind {
	case "0", "1":
		g.Breaks = with(g.Breaks, s.Address, add)
	case "2":
		g.Watches = with(g.Watches, s, add)
	default:
		return unknown
	}
	return done
}

// with returns a copy of a set with or without a value.
func with[T comparable](set []T, v T, has bool) []T {
	if set = slices.DeleteFunc(slices.Clone(set), func(other T) bool { return other == v }); has {
		return append(set, v)
	}
	return set
}

// resume serves vCont. It ignores signals, since the run decides which a thread takes.
func (g *server) resume(request string) (string, error) {
	actions, ok := strings.CutPrefix(request, "Cont;")
	switch {
	case request == "Cont?":
		return "vCont;c;C;s;S", nil
	case !ok:
		return unknown, nil
	case !strings.HasPrefix(strings.ToLower(actions), "s"):
		return g.moved(g.Forward(0))
	}
	first, _, _ := strings.Cut(actions, ";")
	_, id, _ := strings.Cut(first, ":")
	t, _ := g.thread(number(id))
	return g.moved(g.Forward(t.ID))
}

// moved returns the response to a move, after any message for the user.
func (g *server) moved(err error) (string, error) {
	if g.reads = 0; err != nil {
		return "", err
	}
	message := ""
	if g.Reason != Arrived {
		message = fmt.Sprintf("[at %.6f s of the run]\n", g.Time.Seconds())
	}
	if g.Partial {
		message, g.Partial = message+"[a long computation without a system call was searched only in part]\n", false
	}
	if message != "" {
		err = g.send("O" + hex.EncodeToString([]byte(message)))
	}
	return g.stopped(), err
}

// signalNumbers has gdb's numbers for the signals of a crash, by those of Linux, where they differ.
var signalNumbers = map[syscall.Signal]int{7: 10, 31: 12}

// stopped says where and why the process has stopped.
func (g *server) stopped() string {
	const trap = 5
	signal, why := trap, ""
	switch g.Reason {
	case Breakpoint:
		why = "swbreak:;"
	case Watchpoint:
		why = fmt.Sprintf("watch:%x;", g.Watch)
	case Ended:
		why = "replaylog:end;"
	case Earliest:
		why = "replaylog:begin;"
	default:
		if g.Signal != 0 {
			signal = int(g.Signal)
		}
		if other, ok := signalNumbers[g.Signal]; ok {
			signal = other
		}
	}
	return fmt.Sprintf("T%02x%sthread:%x;", signal, why, g.Thread)
}

// registers returns the thread's registers in the order that gdb has for x86-64.
func (t Thread) registers() (all []byte) {
	const status, opcode, control, stack, vectors = 2, 6, 24, 32, 160 // offsets in Math
	r, le := t.General, binary.LittleEndian
	for _, v := range []uint64{r.Rax, r.Rbx, r.Rcx, r.Rdx, r.Rsi, r.Rdi, r.Rbp, r.Rsp, r.R8, r.R9, r.R10, r.R11, r.R12, r.R13, r.R14, r.R15, r.Rip} {
		all = le.AppendUint64(all, v)
	}
	for _, v := range []uint64{r.Flags, r.CS, r.SS, r.DS, r.ES, r.FS, r.GS} {
		all = le.AppendUint32(all, uint32(v))
	}
	for i := range 8 {
		all = append(all, t.Math[stack+16*i:][:10]...)
	}
	for _, v := range []uint16{le.Uint16(t.Math), le.Uint16(t.Math[status:]), 0, 0, 0, 0, 0, le.Uint16(t.Math[opcode:])} {
		all = le.AppendUint32(all, uint32(v))
	}
	return slices.Concat(all, t.Math[vectors:][:16*16], t.Math[control:][:4])
}
