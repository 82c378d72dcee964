package packets

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Corrupt changes one byte in the payload of a share of the TCP and UDP packets. If mend is false,
// the checksum is wrong, and the receiver's kernel drops the packet. If mend is true, the checksum
// is corrected, and the program reads the wrong byte. Packets without a payload pass unchanged.
func Corrupt(share float64, mend bool, r *rand.Rand) Effect {
	return Effect{Whole: true, Decide: func(at time.Time, packet []byte) Fate {
		f := Fate{Due: at}
		start, checksum, ok := carried(packet)
		if !ok || r.Float64() >= share {
			return f
		}
		f.Payload = slices.Clone(packet)
		f.Payload[start+r.IntN(len(packet)-start)] ^= byte(1 + r.IntN(255))
		if mend {
			mendChecksum(f.Payload, packet, checksum)
		}
		return f
	}}
}

// carried returns the positions of a TCP or UDP packet's payload and checksum. ok is false for
// other packets, for fragments, and for packets without a payload.
func carried(packet []byte) (start, checksum int, ok bool) {
	start, checksum, ok = transport(packet)
	return start, checksum, ok && start < len(packet)
}

// transport is like carried, but also accepts packets without a payload.
func transport(packet []byte) (start, checksum int, ok bool) {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return 0, 0, false
	}
	// bits of the field with flags and fragment offset that are set in fragments
	const offsetAndMore = 0x3fff
	header := int(packet[0]&0xf) * 4
	if header < 20 || binary.BigEndian.Uint16(packet[6:])&offsetAndMore != 0 {
		return 0, 0, false
	}
	switch packet[9] {
	case unix.IPPROTO_UDP:
		start, checksum = header+8, header+6
	case unix.IPPROTO_TCP:
		if len(packet) < header+20 {
			return 0, 0, false
		}
		start, checksum = header+int(packet[header+12]>>4)*4, header+16
		if start < header+20 {
			return 0, 0, false
		}
	}
	return start, checksum, start > 0 && start <= len(packet)
}

// mendChecksum updates the checksum of a changed packet, from the differences alone (RFC 1624,
// equation 3). Headers have an even length, so words of the packet are also words for the checksum.
func mendChecksum(packet, before []byte, checksum int) {
	old := binary.BigEndian.Uint16(before[checksum:])
	udp := packet[9] == unix.IPPROTO_UDP
	if udp && old == 0 {
		return // the sender has not set a checksum
	}
	sum := uint32(^old)
	for i := 0; i < len(packet); i += 2 {
		if was, is := word(before, i), word(packet, i); was != is {
			sum += uint32(^was) + uint32(is)
		}
	}
	for sum>>16 != 0 {
		sum = sum&0xffff + sum>>16
	}
	mended := ^uint16(sum)
	if udp && mended == 0 {
		mended = 0xffff
	}
	binary.BigEndian.PutUint16(packet[checksum:], mended)
}

// word returns the big-endian word at a position. If only one byte is left, a zero follows it.
func word(packet []byte, i int) uint16 {
	w := uint16(packet[i]) << 8
	if i+1 < len(packet) {
		w |= uint16(packet[i+1])
	}
	return w
}
