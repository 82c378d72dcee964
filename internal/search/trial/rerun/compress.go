package rerun

import (
	_ "embed" // for primer
	"sync"
)

// This file compresses a line of JSON. A test is so short that deflate, even with a dictionary,
// spends a byte on each digit and three on each name, which would put many shrunk runs beyond
// [Short]. So this is a small context-mixing coder in the style of lpaq: it predicts each bit from
// the bytes before it, and an arithmetic coder spends almost nothing on a bit that was predicted.
//
// The code and the primer are the format of [version] 1, so neither may change. The code uses only
// integers, so that all processors agree.

// primer has typical tests, from which the model learns before each line.
//
//go:embed primer.txt
var primer []byte

// compress returns the code for a line of text, which ends with its only newline.
func compress(line []byte) (code []byte) {
	m, done := primed()
	defer done()
	r := interval{high: 1<<32 - 1}
	for _, c := range line {
		for shift := 7; shift >= 0; shift-- {
			bit := int32(c >> shift & 1)
			r.narrow(r.middle(m.predict()), bit)
			for m.learn(bit); r.isSettled(); r.shift() {
				code = append(code, byte(r.low>>24))
			}
		}
	}
	return append(code, byte(r.low>>24)+1) // with zeros after it, that is within the interval
}

// expand is the inverse of compress. It returns at most limit bytes, whatever the code is.
func expand(code []byte, limit int) (line []byte) {
	m, done := primed()
	defer done()
	var x uint32
	read := func() {
		if x <<= 8; len(code) > 0 {
			x, code = x|uint32(code[0]), code[1:]
		}
	}
	for range 4 {
		read()
	}
	r := interval{high: 1<<32 - 1}
	for c := byte(0); c != '\n' && len(line) < limit; line = append(line, c) {
		for range 8 {
			middle, bit := r.middle(m.predict()), int32(0)
			if x <= middle {
				bit = 1
			}
			r.narrow(middle, bit)
			for m.learn(bit); r.isSettled(); r.shift() {
				read()
			}
			c = c<<1 | byte(bit)
		}
	}
	return line
}

// An interval holds the codes that begin with the bits so far.
type interval struct{ low, high uint32 }

// middle returns the last code for a 1, which has the probability p.
func (r interval) middle(p int32) uint32 {
	return r.low + uint32(uint64(r.high-r.low)*uint64(p)/certain)
}

func (r *interval) narrow(middle uint32, bit int32) {
	if bit == 1 {
		r.high = middle
	} else {
		r.low = middle + 1
	}
}

// isSettled reports whether all codes have the same first byte, which shift then removes.
func (r interval) isSettled() bool { return r.low>>24 == r.high>>24 }

func (r *interval) shift() { r.low, r.high = r.low<<8, r.high<<8|0xff }

// Probabilities are fractions of certain. Their logits are multiples of 1/256, up to maxLogit.
const (
	certain  = 1 << 16
	maxLogit = 12 * 256
)

// orders has the numbers of earlier bytes from which the model predicts. It also predicts from the
// last seven bytes with all digits alike, which finds the end of a number and what follows it.
var orders = [...]int{0, 1, 2, 3, 5, 8}

const inputs = len(orders) + 1

// A counter has the bits that have followed a context.
type counter struct {
	check uint8 // more bits of the context's hash
	seen  uint8
	p     uint16 // of a 1
}

// A model predicts bits. It mixes the predictions of several contexts, and learns how far to trust
// each of them.
type model struct {
	counters []counter
	state
	changed []change // since the primer

	slots  [inputs]uint32 // the counters of the last prediction
	logits [inputs]int32
	mixed  int32
}

// state is the part of a model that is small enough to copy.
type state struct {
	bytes, shapes uint64 // the last eight bytes, without and with all digits alike
	partial       uint64 // a 1, and then the bits of the current byte
	// weights has fractions of certain, by the context and how often it was seen.
	weights [inputs][4]int32
}

// A change is what a counter was before it learned a bit.
type change struct {
	slot uint32
	was  counter
}

const slotBits = 19

// shared is the model that has learned the primer.
var shared struct {
	sync.Mutex
	model
}

// primed returns the shared model, and the function that makes it forget all but the primer.
func primed() (_ *model, done func()) {
	shared.Lock()
	m := &shared.model
	if m.counters == nil {
		m.prime()
	}
	before := m.state
	m.changed = make([]change, 0, 1<<14)
	return m, func() {
		for i := len(m.changed) - 1; i >= 0; i-- {
			m.counters[m.changed[i].slot] = m.changed[i].was
		}
		m.state, m.changed = before, nil
		shared.Unlock()
	}
}

func (m *model) prime() {
	fillTables()
	m.counters, m.partial = make([]counter, 1<<slotBits), 1
	for i := range m.weights {
		m.weights[i] = [4]int32{0, certain / 3, certain / 3, certain / 3}
	}
	for _, c := range primer {
		for shift := 7; shift >= 0; shift-- {
			m.predict()
			m.learn(int32(c >> shift & 1))
		}
	}
}

// predict returns the probability that the next bit is a 1.
func (m *model) predict() int32 {
	const golden = 0x9e3779b97f4a7c15
	var sum int64
	for i := range inputs {
		context := m.shapes << 8
		if i < len(orders) {
			context = m.bytes << (64 - 8*orders[i])
		}
		hash := (context ^ context>>29) * golden
		hash = (hash ^ hash>>32 + m.partial<<3 + uint64(i)) * golden
		slot, check := uint32(hash>>(64-slotBits)), uint8(hash>>32)
		c := &m.counters[slot]
		if m.changed != nil {
			m.changed = append(m.changed, change{slot, *c})
		}
		if c.seen == 0 || c.check != check {
			*c = counter{check: check, p: certain / 2}
		}
		m.slots[i], m.logits[i] = slot, int32(logit[c.p>>4])
		sum += int64(m.logits[i]) * int64(*m.weight(i))
	}
	m.mixed = logistic[maxLogit+max(-maxLogit, min(sum/certain, maxLogit))]
	return m.mixed
}

func (m *model) weight(input int) *int32 {
	return &m.weights[input][min(m.counters[m.slots[input]].seen, 3)]
}

// learn updates the model with the bit that it has just predicted.
func (m *model) learn(bit int32) {
	const slowness, memory = 1 << 14, 30
	miss := bit*certain - m.mixed
	for i, slot := range m.slots {
		*m.weight(i) += m.logits[i] * miss / slowness
		c := &m.counters[slot]
		c.p = uint16(int32(c.p) + 2*(bit*(certain-1)-int32(c.p))/(2*int32(c.seen)+3))
		c.seen = min(c.seen+1, memory)
	}
	if m.partial = m.partial<<1 | uint64(bit); m.partial > 0xff {
		c, shape := m.partial&0xff, m.partial&0xff
		if '0' <= c && c <= '9' {
			shape = '0'
		}
		m.bytes, m.shapes, m.partial = m.bytes<<8|c, m.shapes<<8|shape, 1
	}
}

// logistic maps a logit plus maxLogit to its probability, and logit maps a 16th of that back.
var (
	logistic [2*maxLogit + 1]int32
	logit    [certain >> 4]int16
)

func fillTables() {
	const one, step = 1 << 30, 1069555701 // step is one times exp(-1/256)
	odds := int64(one)
	for x := range maxLogit + 1 {
		p := int32(min(certain*one/(one+odds), certain-1))
		logistic[maxLogit+x], logistic[maxLogit-x], odds = p, certain-p, odds*step/one
	}
	x := 0
	for i := range logit {
		for logistic[x] < int32(i<<4) {
			x++
		}
		logit[i] = int16(x - maxLogit)
	}
}
