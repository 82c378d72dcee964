package need

import "runtime"

// ballast makes the heap of a test look larger. With a small one, a test that allocates much spends
// a third of its time collecting garbage. Unlike GOGC, it does not affect the programs under test.
var ballast = make([]byte, 32<<20)

func init() { runtime.KeepAlive(ballast) } // or the linker would remove it
