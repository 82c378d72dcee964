package shell

import "testing"

// TestProgramIsWhatAPersonTyped starts rift in several ways, and then another process of it.
func TestProgramIsWhatAPersonTyped(t *testing.T) {
	for _, c := range []struct{ program, sudo, want string }{
		{"rift", "", "rift"},
		{"bin/rift", "", "bin/rift"},
		{"./my rift", "", "'./my rift'"},
		{"/tmp/go-build42/b001/exe/rift", "", "rift"},
		{"./rift", "./rift run --time 10s", "sudo ./rift"},
		{"rift", "/usr/bin/rift", "sudo rift"},
		{"rift", "/bin/bash", "rift"}, // a shell of root's
	} {
		t.Setenv(typedVariable, "")
		t.Setenv("SUDO_COMMAND", c.sudo)
		Started(c.program)
		Started("/proc/self/exe")
		if got := Program(); got != c.want {
			t.Errorf("%q, by sudo %q: got %s, want %s", c.program, c.sudo, got, c.want)
		}
	}
}

func TestCommandsBeginWithTheProgram(t *testing.T) {
	t.Setenv(typedVariable, "bin/rift")
	for got, want := range map[string]string{
		Rift("replay", "my store/1"):                          "bin/rift replay 'my store/1'",
		Typed("rift run --seed 1"):                            "bin/rift run --seed 1",
		Typed("./tickets run --seed 1"):                       "./tickets run --seed 1",
		Advice("run `rift sweep`, or `rift doctor`; rift is"): "run `bin/rift sweep`, or `bin/rift doctor`; rift is",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
