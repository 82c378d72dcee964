package kv

// A Range is the keys from From up to, but not including, To. An empty To means no end, so the zero
// Range has all keys.
type Range struct{ From, To string }

// OneKey returns the range that has only the given key.
func OneKey(key string) Range { return Range{key, key + "\x00"} }

// Single reports whether the range has only the key From.
func (r Range) Single() bool { return r.To == r.From+"\x00" }
