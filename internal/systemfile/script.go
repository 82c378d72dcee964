package systemfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// CheckScript returns an error if the program at path is a script whose interpreter cannot be found
// because of Windows line endings. The kernel would only report that the file does not exist.
func CheckScript(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil // it may still be executable
	}
	defer f.Close()
	const maxLine = 256 // that the kernel reads
	start, _ := io.ReadAll(io.LimitReader(f, maxLine))
	line, _, _ := strings.Cut(string(start), "\n")
	command, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(command)
	// After an option, the carriage return reaches the interpreter, which may accept it.
	inName := len(words) == 1 || len(words) == 2 && filepath.Base(words[0]) == "env"
	if isScript && inName && strings.HasSuffix(line, "\r") {
		return errors.New("its #! line has a Windows line ending (CRLF); convert the file to LF, for example with dos2unix")
	}
	return nil
}
