package debugger

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// This file has the framing of gdb's remote protocol. No well-kept Go library has its server side.

// maxPacket limits the packets of both sides.
const maxPacket = 16 << 10

// A connection carries packets. It is reliable, so checksums are not verified.
type connection struct {
	in  *bufio.Reader
	out io.Writer
}

func newConnection(conn io.ReadWriter) connection {
	return connection{bufio.NewReaderSize(conn, 2*maxPacket), conn}
}

// receive returns the next packet, and acknowledges it. It skips acknowledgements and interrupts.
func (c connection) receive() (string, error) {
	if _, err := c.in.ReadSlice('$'); err != nil {
		return "", err
	}
	data, err := c.in.ReadSlice('#')
	if err != nil {
		return "", err
	}
	packet := string(data[:len(data)-1])
	if _, err := c.in.Discard(len("ff")); err != nil {
		return "", err
	}
	_, err = io.WriteString(c.out, "+")
	return packet, err
}

var escaper = strings.NewReplacer("#", "}\x03", "$", "}\x04", "}", "}]", "*", "}\n")

func (c connection) send(packet string) error {
	packet = escaper.Replace(packet)
	var sum byte
	for _, b := range []byte(packet) {
		sum += b
	}
	_, err := fmt.Fprintf(c.out, "$%s#%02x", packet, sum)
	return err
}
