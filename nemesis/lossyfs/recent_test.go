package lossyfs

import (
	"strings"
	"testing"
)

func TestFatesOfRecentCalls(t *testing.T) {
	files := func(path string) []LostFile { return []LostFile{{Path: path, Bytes: 1}} }
	for _, c := range []struct {
		calls string
		how   Loss
		lost  Lost
		want  string
	}{
		{"write log, sync log, write log", All, Lost{Files: files("log")}, "kept - lost"},
		{"write log, sync log, write log", FirstHalf, Lost{Files: files("log")}, "kept - torn"},
		{"write log, sync log", All, Lost{Files: files("log"), Dropped: []string{"log"}}, "- -"},
		{"create tmp, write tmp, rename tmp db", Data, Lost{Files: files("db")}, "- lost kept"},
		{"create tmp, write tmp, sync tmp, rename tmp db, unlink log", OlderNames, Lost{Names: []string{"db"}}, "- kept - lost kept"},
		{"write a/f, rename a b", Data, Lost{Files: files("b/f")}, "lost kept"},
		{"mkdir a, create a/f", Names, Lost{Names: []string{"a"}}, "lost lost"},
		{"create a, write a, sync ., unlink a", All, Lost{Names: []string{"a"}}, "- - - lost"},
	} {
		var recent recentCalls
		for call := range strings.SplitSeq(c.calls, ", ") {
			words := append(strings.Fields(call), "")
			recent.add(words[0], words[1], words[2])
		}
		var got []string
		for _, call := range recent.withFates(c.how, c.lost) {
			got = append(got, max("-", string(call.Fate)))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s, losing %s: got %v, want %s", c.calls, c.how, got, c.want)
		}
	}
}
