// Package padding keeps large values out of histories.
//
// A workload writes a placeholder such as "pad:7:1000". The store gets a string of 1,000 bytes with
// a checksum, "7:1000:5f3a09c1:kpdb...", and a response that contains this string intact is
// recorded with the placeholder again. So clients need no code for large values, and checkers see a
// torn or mixed value as one that was never written.
package padding

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

const (
	// MaxSize is the size of the largest value, in bytes. A larger placeholder is not expanded.
	MaxSize = 16 << 20
	// maxPlain is the length of the longest string that is recorded as it is.
	maxPlain = 100

	prefix  = "pad:"
	damaged = "damaged: "
)

var (
	placeholder = regexp.MustCompile(`^` + prefix + `(\d{1,18}):(\d{1,8})$`)
	header      = regexp.MustCompile(`^(\d{1,18}):(\d{1,8}):([0-9a-f]{8}):`)
)

// Value returns the placeholder for a value with a unique number. The value has size bytes, or more
// if its header needs them. Size 0 gives the empty string, which is not unique.
func Value(number, size int) string {
	if size == 0 {
		return ""
	}
	return fmt.Sprintf("%s%d:%d", prefix, number, size)
}

// Damage returns what [Contract] has recorded about a value that was not intact.
func Damage(value string) (description string, ok bool) { return strings.CutPrefix(value, damaged) }

// Expand replaces each placeholder in a JSON value, and reports whether there was any.
func Expand(value []byte) (expanded []byte, found bool) {
	if !bytes.Contains(value, []byte(`"`+prefix)) {
		return value, false
	}
	expanded = mapStrings(value, func(out, s []byte) []byte {
		m := placeholder.FindSubmatch(s)
		if m == nil {
			return append(out, s...)
		}
		number, _ := strconv.ParseUint(string(m[1]), 10, 64) // the pattern admits only numbers
		size, _ := strconv.Atoi(string(m[2]))
		if size > MaxSize {
			return append(out, s...)
		}
		found = true
		return appendValue(out, number, size)
	})
	return expanded, found
}

// appendValue appends a header and random letters, which do not compress to nothing.
func appendValue(out []byte, number uint64, size int) []byte {
	name := fmt.Appendf(nil, "%d:%d:", number, size)
	n := max(0, size-len(name)-len("checksum:"))
	filler := make([]byte, 0, n+8)
	for r := rand.NewPCG(number, uint64(size)); len(filler) < n; {
		filler = binary.LittleEndian.AppendUint64(filler, r.Uint64()&0x0f0f0f0f0f0f0f0f+0x6161616161616161)
	}
	out = fmt.Appendf(out, "%s%08x:", name, checksum(name, filler[:n]))
	return append(out, filler[:n]...)
}

func checksum(name, filler []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(name), crc32.IEEETable, filler)
}

// Contract replaces each intact value in valid JSON with its placeholder. It replaces a damaged
// value, and any other long string, with a short description.
func Contract(value []byte) []byte {
	return mapStrings(value, func(out, s []byte) []byte {
		if len(s) > maxPlain { // a client quotes a stored JSON string that has lost its end
			s = bytes.TrimPrefix(s, []byte(`\"`))
		}
		m := header.FindSubmatch(s[:min(len(s), maxPlain)])
		switch {
		case m == nil && len(s) <= maxPlain:
			return append(out, s...)
		case m == nil:
			return fmt.Appendf(out, "%s%d bytes without a header", damaged, len(s))
		case fmt.Sprintf("%08x", checksum(s[:len(m[1])+len(m[2])+2], s[len(m[0]):])) != string(m[3]):
			return fmt.Appendf(out, "%s%d bytes that begin like %s%s:%s, but fail its checksum", damaged, len(s), prefix, m[1], m[2])
		}
		return fmt.Appendf(out, "%s%s:%s", prefix, m[1], m[2])
	})
}

// mapStrings copies a JSON value, calling replace to append the contents of each string. Escapes
// are not decoded, since an intact value has none.
func mapStrings(value []byte, replace func(out, s []byte) []byte) (out []byte) {
	for {
		open := bytes.IndexByte(value, '"') + 1
		n := stringLength(value[open:])
		if open == 0 || n < 0 {
			return append(out, value...)
		}
		out = append(replace(append(out, value[:open]...), value[open:open+n]), '"')
		value = value[open+n+1:]
	}
}

// stringLength returns the index of the first quote that is not escaped, or -1.
func stringLength(s []byte) int {
	for n := 0; ; n++ {
		i := bytes.IndexByte(s[n:], '"')
		if i < 0 {
			return -1
		}
		n += i
		if backslashes := n - len(bytes.TrimRight(s[:n], `\`)); backslashes%2 == 0 {
			return n
		}
	}
}
