//go:build linux && amd64

package kernel

import (
	"bytes"

	"golang.org/x/sys/unix"
)

// terminalRoom is about how many bytes a terminal holds in each direction.
const terminalRoom = 64<<10 + longestLine

// longestLine is the length of a line that a terminal can edit, with its newline.
const longestLine = 4096

// A discipline edits and echoes the input of a terminal, and translates its line ends. It has the
// settings of termios(3) that programs commonly change.
type discipline struct {
	settings      unix.Termios
	line          []byte // that is being typed
	input, output buffer // in canonical mode, each message of the input is a line
}

// usualSettings are those of a new terminal.
var usualSettings = unix.Termios{
	Iflag: unix.ICRNL | unix.IXON, Oflag: unix.OPOST | unix.ONLCR, Cflag: unix.B38400 | unix.CS8 | unix.CREAD,
	Lflag: unix.ISIG | unix.ICANON | unix.ECHO | unix.ECHOE | unix.ECHOK | unix.ECHOCTL | unix.ECHOKE | unix.IEXTEN,
	Cc:    [19]byte([]byte("\x03\x1c\x7f\x15\x04\x00\x01\x00\x11\x13\x1a\x00\x12\x0f\x17\x16\x00\x00\x00")),
}

func (d *discipline) has(flag uint32) bool { return d.settings.Lflag&flag != 0 }

func (d *discipline) set(s unix.Termios) {
	if d.settings = s; !d.has(unix.ICANON) && len(d.line) > 0 {
		d.endLine()
	}
}

func (d *discipline) flush() { d.line, d.input = nil, buffer{} }

func (d *discipline) endLine() {
	d.input.push(message{data: d.line})
	d.line = nil
}

// receive handles a typed character, and returns the signal that it stands for, or 0.
func (d *discipline) receive(c byte) unix.Signal {
	is := func(role int) bool { return c != 0 && c == d.settings.Cc[role] }
	if c == '\r' && d.settings.Iflag&unix.ICRNL != 0 {
		c = '\n'
	}
	switch canonical := d.has(unix.ICANON); {
	case d.has(unix.ISIG) && (is(unix.VINTR) || is(unix.VQUIT)):
		if d.flush(); is(unix.VINTR) {
			d.echo(c)
			return unix.SIGINT
		}
		d.echo(c)
		return unix.SIGQUIT
	case canonical && is(unix.VEOF):
		d.endLine()
	case canonical && is(unix.VERASE):
		d.erase(min(1, len(d.line)))
	case canonical && is(unix.VKILL):
		d.erase(len(d.line))
	case canonical && c != '\n' && len(d.line) >= longestLine-1:
		d.echo(c)
	default:
		if d.line = append(d.line, c); !canonical || c == '\n' {
			d.endLine()
		}
		d.echo(c)
	}
	return 0
}

func (d *discipline) erase(n int) {
	if d.line = d.line[:len(d.line)-n]; d.has(unix.ECHO) {
		d.show(bytes.Repeat([]byte("\b \b"), n)...)
	}
}

func (d *discipline) echo(c byte) {
	switch {
	case !d.has(unix.ECHO) && (c != '\n' || !d.has(unix.ECHONL)):
	case c < ' ' && c != '\n' && c != '\t' && d.has(unix.ECHOCTL):
		d.show('^', c+'@')
	default:
		d.show(c)
	}
}

// show adds to the output.
func (d *discipline) show(data ...byte) {
	const translates = unix.OPOST | unix.ONLCR
	if d.settings.Oflag&translates == translates {
		data = bytes.ReplaceAll(data, []byte("\n"), []byte("\r\n"))
	}
	if len(data) > 0 {
		d.output.push(message{data: data})
	}
}

// take reads the input.
func (d *discipline) take(limit int) (message, unix.Errno) {
	switch canonical := d.has(unix.ICANON); {
	case len(d.input.messages) == 0:
		return message{}, errnoUnless(!canonical && d.settings.Cc[unix.VMIN] == 0, unix.EAGAIN)
	case canonical && len(d.input.messages[0].data) <= limit:
		return d.input.next(limit, false), 0
	}
	return d.input.stream(limit, false), 0
}
