package secret

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"rift/internal/base/lists"
)

// A run that lacks a source file can be neither replayed nor compared with a fix. This file decides
// how much of one can be kept.

// isSource reports whether a file is the source of a program, or a script.
func isSource(path, content string) bool {
	return isText(content) && (isCode(path) || strings.HasPrefix(content, "#!") || strings.HasSuffix(path, "Makefile") || strings.HasSuffix(path, "CMakeLists.txt") ||
		slices.Contains([]string{".sh", ".bash", ".bats", ".mk", ".cmake"}, filepath.Ext(path)))
}

// IsCommitted reports whether Git has a source file with its present content, so that it is no more
// secret than its repository. A file with one of the environment's secrets does not count.
func IsCommitted(path, content string) bool {
	if !isSource(path, content) || declaresFile(SecretsVariable, path) || InEnvironment().Known.Beside([]string{path}).In(content) {
		return false
	}
	git := exec.CommandContext(context.Background(), "git", "-c", "core.fsmonitor=false", "cat-file", "blob", ":./"+filepath.Base(path))
	git.Dir = filepath.Dir(path)
	tracked, err := git.Output()
	return err == nil && string(tracked) == content
}

// Beside returns the set as it applies to a program that consists of some files. A value that the
// program uses as an ordinary word, as in the name of a function, is then a secret only after a
// word such as "password".
func (s Set) Beside(files []string) Set {
	return lists.Map(s, func(one Secret) Secret {
		one.ordinary = strengthOf(one.Value) != weak && isWords(one.Value) && !declares(SecretsVariable, one.Name) &&
			slices.ContainsFunc(files, func(path string) bool { return usesWord(path, one.Value) })
		return one
	})
}

// wordUses caches the results of usesWord, since most runs read the same files.
var wordUses sync.Map

// usesWord reports whether a source file has a word other than as a value, or a compiled program
// has it in the name of a function.
func usesWord(path, word string) bool {
	const maxSize = 256 << 20
	info, err := os.Stat(path)
	if err != nil || info.Size() > maxSize {
		return false
	}
	key := fmt.Sprint(path, info.Size(), info.ModTime(), word)
	if uses, ok := wordUses.Load(key); ok {
		return uses.(bool)
	}
	content, _ := os.ReadFile(path) // then it has no words
	text := string(content)
	isProgram := strings.HasPrefix(text, "\x7fELF")
	uses := (isProgram || isSource(path, text)) && slices.ContainsFunc(find([]form{{text: word, strength: distinctive}}, text, distinctive), func(s span) bool {
		before, after := text[max(0, s.from-1):s.from], text[s.to:min(len(text), s.to+1)]
		if isProgram {
			return strings.ContainsAny(before, "._/") && strings.ContainsAny(after, "._\x00")
		}
		return !s.isAnnounced(text) && before != "=" && (before != after || !strings.ContainsAny(before, "\"'`"))
	})
	wordUses.Store(key, uses)
	return uses
}

// literal matches a string without spaces in a source file.
var literal = regexp.MustCompile(`"[^\s"]+"|'[^\s']+'`)

// standInSource returns a source file with a [StandIn] for each secret, and for each other string
// that looks random. It returns "" for a large file.
func (s Set) standInSource(path, content string) string {
	const maxSize = 256 << 10
	if len(content) > maxSize || !utf8.ValidString(content) {
		return ""
	}
	all := slices.Clone(s)
	all.Scan(path, content)
	for _, word := range generatedIn(strings.Join(literal.FindAllString(content, -1), " ")) {
		if !isWords(word) {
			all = append(all, Secret{Value: word})
		}
	}
	spans := slices.DeleteFunc(find(all.forms(), content, plainWord), func(found span) bool { return found.form.strength == weak })
	if len(spans) == 0 { // it is private for another reason
		return ""
	}
	return replace(content, spans, func(found span) string {
		return lists.Join(strings.Split(content[found.from:found.to], "\n"), "\n", func(line string) string { return StandIn(len(line)) })
	})
}

// hole matches the [StandIn] of a secret in a source file.
var hole = regexp.MustCompile(`x{6,}`)

// Restore returns a file as it was when [Set.StandInFile] made its stand-in, given the file's
// present content. In a source file, it takes each secret from a line that has stayed the same
// otherwise. Any other file is taken as it is now.
func Restore(path, standIn, now string) string {
	if !isSource(path, standIn) || IsFile(path) {
		return now
	}
	lines, present := strings.Split(standIn, "\n"), strings.Split(now, "\n")
	for i, line := range lines {
		holes := hole.FindAllStringIndex(line, -1)
		if holes == nil {
			continue
		}
		fits := func(other string) bool {
			for _, at := range holes {
				if len(other) == len(line) {
					other = other[:at[0]] + line[at[0]:at[1]] + other[at[1]:]
				}
			}
			return other == line
		}
		at := i
		if at >= len(present) || !fits(present[at]) {
			at = slices.IndexFunc(present, fits)
		}
		if at >= 0 {
			lines[i], present[at] = present[at], ""
		}
	}
	return strings.Join(lines, "\n")
}
