package native

import "rift/harness/sim/internal/code"

// A Function is one of a program's own functions.
type Function struct {
	Name      string
	Checksum  uint32 // of its code, wherever that lies
	Generated bool   // by the compiler, as part of another function
}

// Functions returns those of the program at a path, in the order of its coverage. It returns none
// if the program is a script, or cannot be read.
func Functions(path string) (all []Function) {
	f, err := code.Open(path, "", "")
	if err != nil {
		return nil
	}
	defer f.Close()
	for _, fn := range f.Functions {
		if fn.Listed() {
			all = append(all, Function{fn.Name, f.Checksum(fn), fn.Wraps()})
		}
	}
	return all
}
