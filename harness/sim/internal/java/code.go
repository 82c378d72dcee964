package java

// This file inserts instructions into a method, and corrects all that refers to their offsets.

// The opcodes that this package reads or writes.
const (
	opIconst1, opLdcW, opIload0, opIaload, opSaload, opIastore, opSastore = 0x04, 0x13, 0x1a, 0x2e, 0x35, 0x4f, 0x56
	opDupX2, opDup2, opIsub, opIinc, opIfeq, opIfge, opJsr                = 0x5b, 0x5c, 0x64, 0x84, 0x99, 0x9c, 0xa8
	opTableSwitch, opLookupSwitch, opReturn                               = 0xaa, 0xab, 0xb1
	opGetStatic, opPutStatic, opGetField, opPutField                      = 0xb2, 0xb3, 0xb4, 0xb5
	opInvokeVirtual, opInvokeStatic, opInvokeInterface, opNewArray        = 0xb6, 0xb8, 0xb9, 0xbc
	opMonitorEnter, opWide, opIfNull, opIfNonNull, opGotoW, opJsrW        = 0xc2, 0xc4, 0xc6, 0xc7, 0xc8, 0xc9
)

// sizes has the size of each instruction as a digit, by its opcode. It is 0 if the size varies.
const sizes = "1111111111111111" + "2323322222111111" + "1111111111111111" + "1111112222211111" +
	"1111111111111111" + "1111111111111111" + "1111111111111111" + "1111111111111111" +
	"1111311111111111" + "1111111113333333" + "3333333332001111" + "1133333335532311" + "3311043355"

// An instruction is one of a method, with the code to insert before it.
type instruction struct {
	offset int
	op     int
	// operands leaves out the padding of a switch.
	operands reader
	before   []byte
}

// jumps reports whether the instruction's operand is a distance of two bytes.
func (i instruction) jumps() bool {
	return opIfeq <= i.op && i.op <= opJsr || i.op == opIfNull || i.op == opIfNonNull
}

func (i instruction) switches() bool { return i.op == opTableSwitch || i.op == opLookupSwitch }

// padding returns how many bytes follow the opcode of a switch at an offset.
func padding(offset int) int { return 3 - offset%4 }

// A body is the Code attribute of a method.
type body struct {
	maxStack, maxLocals int
	length              int
	instructions        []instruction
	handlers            reader
	attributes          []attribute
}

func readBody(r reader) *body {
	b := &body{maxStack: r.u2(), maxLocals: r.u2(), length: r.s4()}
	for code := reader(r.bytes(b.length)); len(code) > 0; {
		i := instruction{offset: b.length - len(code)}
		i.op = code.u1()
		if require(i.op < len(sizes)); i.switches() {
			code.bytes(padding(i.offset))
		}
		i.operands = code.bytes(operandSize(i.op, code))
		b.instructions = append(b.instructions, i)
	}
	b.handlers, b.attributes = r.bytes(8*r.u2()), readAttributes(&r)
	return b
}

func operandSize(op int, operands reader) int {
	switch op {
	case opTableSwitch:
		_, low, high := operands.s4(), operands.s4(), operands.s4()
		require(low <= high)
		return 12 + 4*(high-low+1)
	case opLookupSwitch:
		_, pairs := operands.s4(), operands.s4()
		require(pairs >= 0)
		return 8 + 8*pairs
	case opWide:
		if operands.u1() == opIinc {
			return 5
		}
		return 3
	}
	return int(sizes[op] - '1')
}

// A layout maps the old offset of each instruction, and of the end, to the new one. An instruction
// begins with what is inserted before it, so that jumps reach that too.
type layout map[int]int

func (l layout) at(old int) int {
	offset, ok := l[old]
	require(ok)
	return offset
}

func (b *body) layout() layout {
	l, offset := make(layout, len(b.instructions)+1), 0
	for _, i := range b.instructions {
		l[i.offset] = offset
		if offset += len(i.before); i.switches() {
			offset += padding(offset)
		}
		offset += 1 + len(i.operands)
	}
	l[b.length] = offset
	return l
}

// bytes returns the attribute with the inserted code. It leaves out the attributes of the body
// whose offsets it cannot correct, none of which a program needs.
func (b *body) bytes(p pool) []byte {
	const largestCompiled = 8000 // HotSpot only interprets larger methods
	l := b.layout()
	require(l[b.length] <= largestCompiled)
	var code []byte
	for _, i := range b.instructions {
		code = i.appendTo(append(code, i.before...), l)
	}
	out := u2(append(s4(u2(nil, b.maxStack, b.maxLocals), len(code)), code...), len(b.handlers)/8)
	for r := b.handlers; len(r) > 0; {
		out = u2(out, l.at(r.u2()), l.at(r.u2()), l.at(r.u2()), r.u2())
	}
	var kept []attribute
	for _, a := range b.attributes {
		if move := movers[p.text(a.name)]; move != nil {
			r := reader(a.data)
			kept = append(kept, attribute{a.name, move(l, &r, r.u2())})
		}
	}
	return appendAttributes(out, kept)
}

func (i instruction) appendTo(code []byte, l layout) []byte {
	here, r := len(code), i.operands
	jump := func(distance int) int { return l.at(i.offset+distance) - here }
	switch code = append(code, byte(i.op)); {
	case i.jumps():
		return order.AppendUint16(code, uint16(jump(int(int16(r.u2())))))
	case i.op == opGotoW, i.op == opJsrW:
		return s4(code, jump(r.s4()))
	case !i.switches():
		return append(code, r...)
	}
	code = s4(s4(append(code, make([]byte, padding(here))...), jump(r.s4())), r.s4())
	for first := true; len(r) > 0; first = false {
		if first || i.op == opLookupSwitch { // the highest value of a table, or that of a pair
			code = s4(code, r.s4())
		}
		code = s4(code, jump(r.s4()))
	}
	return code
}

// movers has the functions that return an attribute of a body with new offsets, given its entries
// and their number.
var movers = map[string]func(l layout, r *reader, n int) []byte{
	"LineNumberTable": layout.lines, "StackMapTable": layout.frames,
	"LocalVariableTable": layout.variables, "LocalVariableTypeTable": layout.variables,
}

func (l layout) lines(r *reader, n int) []byte {
	out := u2(nil, n)
	for range n {
		out = u2(out, l.at(r.u2()), r.u2())
	}
	return out
}

func (l layout) variables(r *reader, n int) []byte {
	out := u2(nil, n)
	for range n {
		start, length := r.u2(), r.u2()
		out = u2(out, l.at(start), l.at(start+length)-l.at(start), r.u2(), r.u2(), r.u2())
	}
	return out
}

// frames writes each stack map frame in the form that has room for any offset.
func (l layout) frames(r *reader, n int) []byte {
	const oneItem, reserved, oneItemExtended, sameExtended, full = 64, 128, 247, 251, 255
	out, old, last := u2(nil, n), -1, -1
	for range n {
		kind, delta := r.u1(), 0
		switch {
		case kind < oneItem:
			kind, delta = sameExtended, kind
		case kind < reserved:
			kind, delta = oneItemExtended, kind-oneItem
		default:
			require(kind >= oneItemExtended)
			delta = r.u2()
		}
		old += delta + 1
		out, last = u2(append(out, byte(kind)), l.at(old)-last-1), l.at(old)
		switch {
		case kind == oneItemExtended:
			out = l.appendTypes(out, r, 1)
		case kind == full:
			for range 2 { // its locals, and its stack
				count := r.u2()
				out = l.appendTypes(u2(out, count), r, count)
			}
		case kind > sameExtended:
			out = l.appendTypes(out, r, kind-sameExtended)
		}
	}
	return out
}

func (l layout) appendTypes(out []byte, r *reader, n int) []byte {
	const object, uninitialized = 7, 8
	for range n {
		tag := r.u1()
		switch out = append(out, byte(tag)); tag {
		case object:
			out = u2(out, r.u2())
		case uninitialized: // it has the offset of a new, before which nothing is inserted
			out = u2(out, l.at(r.u2()))
		}
	}
	return out
}
