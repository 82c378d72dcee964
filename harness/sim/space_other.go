//go:build !unix

package sim

// space is always empty on this platform.
type space struct{}

func (space) reserve() []byte  { return nil }
func (space) open(uint64) bool { return false }
func (space) trim(uint64)      {}
func (space) release()         {}
