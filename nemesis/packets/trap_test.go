package packets

import (
	"context"
	"encoding/binary"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// tcpSegment returns a TCP packet from a port.
func tcpSegment(port uint16, sequence uint32, payload string) []byte {
	p := append(make([]byte, 40), payload...)
	p[0], p[9], p[32] = 0x45, unix.IPPROTO_TCP, 5<<4
	binary.BigEndian.PutUint16(p[2:], uint16(len(p)))
	binary.BigEndian.PutUint16(p[20:], port)
	binary.BigEndian.PutUint32(p[24:], sequence)
	return p
}

func TestATrapHoldsTheNthMessageAndItsConnection(t *testing.T) {
	trap, at := NewTrap([]byte("vote"), 2), time.Now()
	for _, step := range []struct {
		what   string
		packet []byte
		held   bool
	}{
		{"other content", tcpSegment(1, 1<<32-6, "ping"), false},
		{"the first match", tcpSegment(1, 1<<32-2, "vote"), false},
		{"its retransmission", tcpSegment(1, 1<<32-2, "vote"), false},
		{"an acknowledgement", tcpSegment(1, 2, ""), false},
		{"a truncated header", tcpSegment(1, 2, "vote")[:30], false},
		{"the second match", tcpSegment(1, 2, "a vote"), true},
		{"what follows it", tcpSegment(1, 8, "ping"), true},
		{"another connection", tcpSegment(2, 0, "vote"), false},
	} {
		at = at.Add(time.Second)
		if held := trap.Effect().Decide(at, step.packet).Due.After(at); held != step.held {
			t.Errorf("%s: held %t, want %t", step.what, held, step.held)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if m, err := trap.Await(ctx); err != nil || m.Bytes != 6 || m.From.Port() != 1 || m.Quiet != 4*time.Second {
		t.Errorf("caught %+v, error %v", m, err)
	}
}
