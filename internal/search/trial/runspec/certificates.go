package runspec

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// This file finds the certificates that must be valid at the date of a simulation. The date is
// needed before any program runs, so it goes by the names that the system's files mention.

// A validity is the period in which a certificate is valid.
type validity struct{ from, until time.Time }

func (v validity) has(t time.Time) bool { return !t.Before(v.from) && t.Before(v.until) }

// dateNear returns the date of the period that is closest to another, with some room at both ends
// for the run and its clock faults.
func (v validity) dateNear(t time.Time) time.Time {
	const day = 24 * time.Hour
	room := min(v.until.Sub(v.from)/2, 90*day)
	if t.After(v.from) {
		t = v.until.Add(-room)
	} else {
		t = v.from.Add(room)
	}
	if room > 2*day {
		return t.UTC().Truncate(day)
	}
	return t.UTC().Truncate(time.Second)
}

// validities are those of the certificates of a test.
type validities []validity

func (all validities) at(t time.Time) validities {
	return lists.Filter(all, func(v validity) bool { return v.has(t) })
}

// dateNear returns the preferred date, unless more of the certificates are valid at another. Among
// equally good dates, it returns the last one before the preferred date, or else the first.
func (all validities) dateNear(preferred time.Time) time.Time {
	best, most := preferred, len(all.at(preferred))
	for _, newest := range slices.SortedFunc(slices.Values(all), func(a, b validity) int { return a.from.Compare(b.from) }) {
		valid := all.at(newest.from)
		if len(valid) > most || len(valid) == most && best.Before(preferred) && newest.from.Before(preferred) {
			first := slices.MinFunc(valid, func(a, b validity) int { return a.until.Compare(b.until) })
			best, most = validity{newest.from, first.until}.dateNear(preferred), len(valid)
		}
	}
	return best
}

// knownCertificates caches the results of certificatesOf. So the date stays the same while the
// process lives, and the runs of a soak can share snapshots.
var knownCertificates sync.Map

// certificatesOf returns the certificates of a test's command, or else of its system file.
func certificatesOf(t history.Test, f systemfile.File) validities {
	if t.Exec == nil && !IsSystemFile(t.SystemFile) {
		return nil
	}
	key, find := absolute(t.SystemFile), func() validities { return systemCertificates(f) }
	if t.Exec != nil {
		key, find = t.Exec.Dir, func() validities { return commandCertificates(t.Exec.Dir) }
	} else if f.Path == "" {
		return nil
	}
	once, _ := knownCertificates.LoadOrStore(key, sync.OnceValue(find))
	return once.(func() validities)()
}

// commandCertificates returns the certificates below the directory of a command. All of them count,
// since a test runner finds its files without naming them. The exceptions are those with which
// tests check that an invalid certificate is rejected.
func commandCertificates(dir string) (all validities) {
	for _, path := range lists.Filter(nearbyFiles(dir), isCertificateFile) {
		if !strings.Contains(strings.ToLower(strings.TrimPrefix(path, dir)), "expired") {
			all = append(all, certificateIn(contentOf(path))...)
		}
	}
	return lists.Filter(all, func(v validity) bool { return v.from.Before(defaultDate) })
}

// systemCertificates returns the certificates that a system file and its inputs contain or mention,
// either themselves or through other files that they mention.
func systemCertificates(f systemfile.File) (all validities) {
	f.Path = absolute(f.Path)
	home := filepath.Dir(f.Path)
	used, _ := inputsOf(f)
	for _, program := range programsOf(&f) {
		if !isInstalled(*program, home) {
			used = append(used, absolute(*program))
		}
	}
	var unseen [][]byte
	for _, text := range stringsOf(f) {
		unseen = append(unseen, []byte(strings.ReplaceAll(text, home+"/", "/")))
		used = append(used, lists.Filter(absolutePath.FindAllString(text, -1), isCertificateFile)...)
	}
	nearby, read := nearbyFiles(home), map[string]bool{f.Path: true}
	for {
		for _, path := range used {
			if !read[path] {
				read[path], unseen = true, append(unseen, contentOf(path))
			}
		}
		for _, content := range unseen {
			all = append(all, certificateIn(content)...)
		}
		nearby = lists.Filter(nearby, func(path string) bool { return !read[path] })
		if len(unseen) == 0 || !slices.ContainsFunc(nearby, isCertificateFile) {
			return all
		}
		m := mentionsIn(unseen)
		used, unseen = lists.Filter(nearby, func(path string) bool { return m.has(strings.TrimPrefix(path, home)) }), nil
	}
}

// stringsOf returns all strings in a system file.
func stringsOf(f systemfile.File) (all []string) {
	f.Path, f.Doc, f.Warnings = "", "", nil
	encoded, _ := json.Marshal(f) // runs store it in this form
	for d := json.NewDecoder(bytes.NewReader(encoded)); ; {
		token, err := d.Token()
		if err != nil {
			return all
		}
		if s, ok := token.(string); ok {
			all = append(all, s)
		}
	}
}

// mentions holds the content of some files, to find the other files that they refer to.
type mentions struct {
	words    map[string]bool // of the text files
	programs [][]byte        // whose strings may follow each other without a separator
}

var (
	// fileWord matches the name of a file. If a variable or a placeholder precedes an extension, as
	// in $NAME.pem, {name}.pem or %s.pem, it matches only the extension.
	fileWord = regexp.MustCompile(`(?:[$%]\w+)?([\w.+-]+)`)
	// systemBundle matches the paths at which TLS libraries look for the machine's authorities.
	systemBundle = regexp.MustCompile(`/etc/(ssl|pki)/[\w/.-]*?\.(pem|crt)`)
)

func mentionsIn(contents [][]byte) mentions {
	m := mentions{words: make(map[string]bool)}
	for _, content := range contents {
		if bytes.IndexByte(content, 0) >= 0 {
			m.programs = append(m.programs, content)
			continue
		}
		for _, match := range fileWord.FindAllSubmatch(content, -1) {
			m.words[string(match[1])] = true
		}
	}
	return m
}

// has reports whether a file is mentioned. Its path begins at the directory of the system file. A
// certificate is also mentioned by the name of its directory, or by its extension alone.
func (m mentions) has(path string) bool {
	name := filepath.Base(path)
	if !isCertificateFile(path) {
		return filepath.Ext(name) != "" && m.words[name] || slices.Contains(settingsExtensions, filepath.Ext(name)) && m.inPrograms(name)
	}
	return m.words[name] || m.words[filepath.Ext(name)] || m.words[filepath.Base(filepath.Dir(path))] || m.inPrograms(name)
}

// settingsExtensions lists the extensions of the files that are worth a search through a program.
var settingsExtensions = []string{".cfg", ".cnf", ".conf", ".ini", ".properties", ".toml", ".yaml", ".yml"}

func (m mentions) inPrograms(name string) bool {
	return slices.ContainsFunc(m.programs, func(program []byte) bool {
		count := bytes.Count(program, []byte(name))
		return count > 0 && count > bytes.Count(bytes.Join(systemBundle.FindAll(program, -1), nil), []byte(name))
	})
}

// nearbyFiles returns the regular files below a directory, apart from those in runs, in hidden
// directories and in installed packages. Of a large tree, it returns only the upper levels.
func nearbyFiles(root string) (files []string) {
	const maxDirs = 2000
	skipped := func(dir string) bool {
		name := filepath.Base(dir)
		return name[0] == '.' || name == "node_modules" || name == "site-packages" || isFile(filepath.Join(dir, history.PlanFile))
	}
	for dirs, i := []string{root}, 0; i < min(len(dirs), maxDirs); i++ {
		entries, _ := os.ReadDir(dirs[i]) // then the program cannot read it either
		for _, e := range entries {
			switch path := filepath.Join(dirs[i], e.Name()); {
			case e.Type().IsRegular() || e.Type() == os.ModeSymlink && isFile(path):
				files = append(files, path)
			case e.IsDir() && len(dirs) < maxDirs && !skipped(path):
				dirs = append(dirs, path)
			}
		}
	}
	return files
}

func isCertificateFile(path string) bool {
	return slices.Contains([]string{".pem", ".crt", ".cert", ".cer"}, filepath.Ext(path))
}

// contentOf returns the content of a regular file, or nil if it is huge or cannot be read.
func contentOf(path string) []byte {
	const largest = 256 << 20
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > largest {
		return nil
	}
	content, _ := os.ReadFile(path)
	return content
}

// certificateIn returns the first certificate in a file or program, which is the leaf of a chain.
// It returns none for a bundle of authorities, and for a certificate that has long been expired.
func certificateIn(content []byte) validities {
	const begin, longestChain, firstYear = "-----BEGIN CERTIFICATE-----", 5, 2025
	at := bytes.Index(content, []byte(begin))
	if at < 0 || bytes.Count(content[at:], []byte(begin)) > longestChain {
		return nil
	}
	// In a program, no line break needs to follow the end.
	const end = "-----END CERTIFICATE-----"
	encoded, _, _ := bytes.Cut(content[at:], []byte(end))
	block, _ := pem.Decode(slices.Concat(encoded, []byte(end)))
	if block == nil {
		return nil
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil || c.NotAfter.Year() < firstYear || !c.NotBefore.Before(c.NotAfter) {
		return nil
	}
	return validities{{c.NotBefore, c.NotAfter}}
}
