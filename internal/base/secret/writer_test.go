package secret

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// However the text is cut into writes, the file is always a prefix of the text masked as a whole.
func TestAFileNeverHasASecret(t *testing.T) {
	const token = "q8Zr2LmX0pTb7Hs4Kd9W"
	secrets := Of(token, "swordfish", "abc").Redactor()
	pieces := []string{token, token[:14], token[:6] + `"...`, "swordfish", "swordfishes", "password=abc", "abc", " ", "\n", "q8", strings.Repeat("-", 3000)}
	random := rand.New(rand.NewPCG(1, 0))
	for round := range 200 {
		var text strings.Builder
		for range 20 {
			text.WriteString(pieces[random.IntN(len(pieces))] + " ")
		}
		text.WriteString(pieces[random.IntN(len(pieces))])
		path := filepath.Join(t.TempDir(), "n1.log")
		want := string(secrets.Content(path, []byte(text.String())))
		w, err := secrets.Append(path)
		if err != nil {
			t.Fatal(err)
		}
		for rest := text.String(); rest != ""; {
			n := min(len(rest), 1+random.IntN(8)+len(rest)-len(strings.TrimLeft(rest, "-")))
			if _, err := w.Write([]byte(rest[:n])); err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
			if got := read(t, path); !strings.HasPrefix(want, got) || len(want)-len(got) > len(rest)+len(token)+maxEllipsis {
				t.Fatalf("round %d: with %d bytes to go, the file ends with %q", round, len(rest), got[max(0, len(got)-80):])
			}
		}
		if err := w.Close(); err != nil || read(t, path) != want || strings.Contains(want, token[:12]) {
			t.Fatalf("round %d: %v: got %q, want %q", round, err, read(t, path), want)
		}
	}
}

func TestRecordsAreWrittenWhole(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.jsonl")
	w, err := Of(`t"oken-9`).Redactor().Append(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{`{"error":"t\"ok`, `en-9"}` + "\n" + `{"error":"t\"oken`, `-9"}`} {
		if _, err := w.Write([]byte(part)); err != nil || strings.Contains(read(t, path), "ok") {
			t.Fatalf("%v: the file has %s", err, read(t, path))
		}
	}
	if err := w.Close(); err != nil || read(t, path) != `{"error":"********"}`+"\n"+`{"error":"********"}` {
		t.Errorf("%v: the file has %s", err, read(t, path))
	}
}

func TestTheLogOfAProcessIsCompleteWhileItsChildLives(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n1.log")
	output, err := Of("t0ken-9").Redactor().Output(path)
	if err != nil {
		t.Fatal(err)
	}
	input, open, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close()
	defer open.Close() // the child waits for this
	cmd := exec.Command("sh", "-c", `cat <&3 & yes t0ken-9 | head -n 50000`)
	cmd.Stdout, cmd.ExtraFiles = output.File, []*os.File{input}
	err = cmd.Run()
	output.File.Close()
	output.Drain()
	if got := read(t, path); err != nil || got != strings.Repeat("*******\n", 50000) {
		t.Errorf("%v: the log has %d bytes, and begins with %.20q", err, len(got), got)
	}
}
