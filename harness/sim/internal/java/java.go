// Package java rewrites the classes of a Java program, so that the simulation can hold a thread
// wherever another may get in between: before a lock, a call, or an access to a field or an array.
// Every loop gets a place too. Each place calls the class that [Hook] returns.
package java

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// A Place is an instruction before which a thread can be held.
type Place struct {
	Method string // such as Account.withdraw
	Line   string // such as Account.java:41
	Before string // what the instruction does, such as "a write of balance"
	Sync   bool   // it locks, waits, signals, or is atomic
}

// foreign matches the classes of the JDK, of other languages' runtimes, of tools that build and
// test, and of common libraries for logs and encodings.
var foreign = regexp.MustCompile(`^(java|javax|jdk|sun|com/sun|kotlin|scala|groovy|clojure|` +
	`junit|org/(junit|testng|hamcrest|assertj|opentest4j|mockito|jacoco|objectweb|gradle|codehaus|apache/maven|eclipse/(sisu|aether))|` +
	`net/bytebuddy|org/slf4j|ch/qos|org/apache/(log4j|logging)|com/fasterxml|com/google/(inject|protobuf))/`)

// test matches the classes of a test, which are a program's own in any package.
var test = regexp.MustCompile(`Tests?(\$|$)`)

// unshared matches the classes whose methods and fields give threads nothing to race for.
var unshared = regexp.MustCompile(`^(java/lang/(String|StringBuilder|Math|Boolean|Byte|Character|Short|Integer|Long|Float|Double|Enum|System)$|` +
	`java/util/Objects$|org/slf4j/|kotlin/jvm/internal/)`)

// Instrument returns a class file with calls of the hook, and its places, which it numbers from
// first. It returns nil if the class gets none: if it is not the program's own, has no line
// numbers, is damaged, or would exceed a limit.
func Instrument(file []byte, first int) (rewritten []byte, places []Place) {
	attempt(func() {
		c := readClass(file)
		source := c.find(c.attributes, "SourceFile")
		name := c.className(c.this)
		require(source != nil && (!foreign.MatchString(name) || test.MatchString(name)))
		x := rewriter{class: c, source: c.text(new(reader(source.data)).u2()), first: first, own: make(map[string]int)}
		x.pass = c.addMember(tagMethod, c.addClass(HookClass), passMethod, passDescriptor)
		for _, f := range c.fields {
			x.own[c.text(f.name)] = f.flags
		}
		for _, m := range c.methods {
			x.own[c.text(m.name)+"()"] |= m.flags
		}
		for _, m := range c.methods {
			if known := len(x.places); !attempt(func() { x.rewrite(m) }) {
				x.places = x.places[:known]
			}
		}
		require(len(x.places) > 0 && first+len(x.places) <= MaxPlaces)
		rewritten, places = c.bytes(), x.places
	})
	return rewritten, places
}

// A rewriter rewrites the methods of a class.
type rewriter struct {
	*class
	source string
	own    map[string]int // the flags of its fields and methods, by name
	pass   int            // the constant for the hook's method
	first  int
	places []Place
}

func (x *rewriter) rewrite(m member) {
	code, name := x.find(m.attributes, "Code"), x.text(m.name)
	require(code != nil && name != "<clinit>") // other threads wait for a class's initializer anyway
	b := readBody(code.data)
	table := x.find(b.attributes, "LineNumberTable")
	require(table != nil)
	lines, r := make(map[int]string), reader(table.data)
	for range r.u2() {
		offset := r.u2()
		lines[offset] = fmt.Sprintf("%s:%d", x.source, r.u2())
	}
	here := Place{Method: path.Base(x.className(x.this)) + "." + name}
	last := -1 // the offset of the last place
	for n, i := range b.instructions {
		if line, ok := lines[i.offset]; ok {
			here.Line = line
		}
		if here.Before, here.Sync = x.describe(i); i.jumps() {
			if target := i.offset + int(int16(i.operands.u2())); last < target && target <= i.offset {
				here.Before = "the next iteration" // or the loop could never be interrupted
			}
		}
		if here.Before != "" && here.Line != "" {
			last = i.offset
			number := x.add(tagInteger, s4(nil, x.first+len(x.places)))
			b.instructions[n].before = u2(append(u2([]byte{opLdcW}, number), opInvokeStatic), x.pass)
			x.places = append(x.places, here)
		}
	}
	b.maxStack++
	code.data = b.bytes(x.pool)
}

// describe returns the Before and the Sync of an instruction, or "" if it is no place.
func (x *rewriter) describe(i instruction) (does string, sync bool) {
	switch {
	case i.op == opMonitorEnter:
		return "synchronized", true
	case opIaload <= i.op && i.op <= opSaload:
		return "a read of an array", false
	case opIastore <= i.op && i.op <= opSastore:
		return "a write to an array", false
	case i.op < opGetStatic || i.op > opInvokeInterface:
		return "", false
	}
	class, name := x.member(i.operands.u2())
	var own map[string]int
	if class == x.className(x.this) {
		own = x.own
	}
	switch {
	case unshared.MatchString(class), name == "<init>":
		return "", false
	case i.op >= opInvokeVirtual:
		signals := name == "wait" || name == "notify" || name == "notifyAll"
		return path.Base(class) + "." + name, signals || strings.HasPrefix(class, "java/util/concurrent/") || own[name+"()"]&synchronized != 0
	case own[name]&final != 0:
		return "", false
	case i.op == opGetStatic || i.op == opGetField:
		return "a read of " + name, own[name]&volatile != 0
	}
	return "a write of " + name, own[name]&volatile != 0
}
