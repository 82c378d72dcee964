package java

import (
	"encoding/binary"
	"errors"
)

// This file reads and writes the structures of a class file, as in chapter 4 of the Java Virtual
// Machine Specification.

var order = binary.BigEndian

// errFormat is the value of the panics for a class or a method that this package cannot rewrite.
var errFormat = errors.New("unsupported class file")

// attempt calls f, and reports whether that has returned without errFormat.
func attempt(f func()) (ok bool) {
	defer func() {
		if p := recover(); p != nil && p != errFormat {
			panic(p)
		}
	}()
	f()
	return true
}

// require panics with errFormat unless a condition holds.
func require(condition bool) {
	if !condition {
		panic(errFormat)
	}
}

// A reader is the unread part of a structure.
type reader []byte

func (r *reader) bytes(n int) []byte {
	require(0 <= n && n <= len(*r))
	b := (*r)[:n:n]
	*r = (*r)[n:]
	return b
}

func (r *reader) u1() int { return int(r.bytes(1)[0]) }
func (r *reader) u2() int { return int(order.Uint16(r.bytes(2))) }
func (r *reader) s4() int { return int(int32(order.Uint32(r.bytes(4)))) }

// u2 appends some values of two bytes each.
func u2(b []byte, values ...int) []byte {
	for _, v := range values {
		require(v == int(uint16(v)))
		b = order.AppendUint16(b, uint16(v))
	}
	return b
}

func s4(b []byte, v int) []byte { return order.AppendUint32(b, uint32(v)) }

// The tags of the constants that this package reads or adds.
const (
	tagUTF8, tagInteger, tagLong, tagDouble, tagClass = 1, 3, 5, 6, 7
	tagField, tagMethod, tagNameAndType               = 9, 10, 12
)

// constantSizes has the size of each kind of constant after its tag, except for strings.
var constantSizes = [...]int{3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4, 19: 2, 20: 2}

// A pool holds the constants of a class with their tags. The first element is empty, and so is the
// one after a long or a double.
type pool [][]byte

func readPool(r *reader) pool {
	p := make(pool, r.u2())
	for i := 1; i < len(p); i++ {
		next := *r
		switch tag := next.u1(); {
		case tag == tagUTF8:
			p[i] = r.bytes(3 + next.u2())
		default:
			require(tag < len(constantSizes) && constantSizes[tag] > 0)
			if p[i] = r.bytes(1 + constantSizes[tag]); tag == tagLong || tag == tagDouble {
				i++
			}
		}
	}
	return p
}

// get returns a constant without its tag.
func (p pool) get(i int) *reader {
	require(i < len(p) && len(p[i]) > 0)
	return new(reader(p[i][1:]))
}

func (p pool) text(i int) string {
	r := p.get(i)
	return string(r.bytes(r.u2()))
}

func (p pool) className(i int) string { return p.text(p.get(i).u2()) }

// member returns the class and the name of a reference to a field or a method.
func (p pool) member(i int) (class, name string) {
	r := p.get(i)
	return p.className(r.u2()), p.text(p.get(r.u2()).u2())
}

// add adds a constant, and returns its index.
func (p *pool) add(tag byte, content []byte) int {
	*p = append(*p, append([]byte{tag}, content...))
	return len(*p) - 1
}

func (p *pool) addText(s string) int { return p.add(tagUTF8, append(u2(nil, len(s)), s...)) }

func (p *pool) addClass(name string) int { return p.add(tagClass, u2(nil, p.addText(name))) }

func (p *pool) addMember(tag byte, class int, name, descriptor string) int {
	return p.add(tag, u2(nil, class, p.add(tagNameAndType, u2(nil, p.addText(name), p.addText(descriptor)))))
}

type attribute struct {
	name int
	data []byte
}

func readAttributes(r *reader) (all []attribute) {
	for range r.u2() {
		all = append(all, attribute{r.u2(), r.bytes(r.s4())})
	}
	return all
}

func appendAttributes(b []byte, all []attribute) []byte {
	b = u2(b, len(all))
	for _, a := range all {
		b = append(s4(u2(b, a.name), len(a.data)), a.data...)
	}
	return b
}

// The flags of classes and their members.
const public, private, static, final, synchronized, volatile, native = 0x1, 0x2, 0x8, 0x10, 0x20, 0x40, 0x100

// A member is a field or a method.
type member struct {
	flags, name, descriptor int
	attributes              []attribute
}

// A class is a class file.
type class struct {
	version int
	pool
	flags, this, super int
	interfaces         []byte
	fields, methods    []member
	attributes         []attribute
}

const magic = "\xca\xfe\xba\xbe"

func readClass(r reader) *class {
	require(string(r.bytes(len(magic))) == magic)
	c := &class{version: r.s4(), pool: readPool(&r), flags: r.u2(), this: r.u2(), super: r.u2(), interfaces: r.bytes(2 * r.u2())}
	for _, members := range []*[]member{&c.fields, &c.methods} {
		for range r.u2() {
			*members = append(*members, member{r.u2(), r.u2(), r.u2(), readAttributes(&r)})
		}
	}
	c.attributes = readAttributes(&r)
	require(len(r) == 0)
	return c
}

func (c *class) bytes() []byte {
	b := u2(s4([]byte(magic), c.version), len(c.pool))
	for _, constant := range c.pool {
		b = append(b, constant...)
	}
	b = append(u2(b, c.flags, c.this, c.super, len(c.interfaces)/2), c.interfaces...)
	for _, members := range [][]member{c.fields, c.methods} {
		b = u2(b, len(members))
		for _, m := range members {
			b = appendAttributes(u2(b, m.flags, m.name, m.descriptor), m.attributes)
		}
	}
	return appendAttributes(b, c.attributes)
}

// find returns the attribute with a name, or nil.
func (p pool) find(all []attribute, name string) *attribute {
	for i := range all {
		if p.text(all[i].name) == name {
			return &all[i]
		}
	}
	return nil
}
