package rerun

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file keeps the path of the checkout out of a line.

// workingDirs returns the paths of the current directory, with and without symbolic links.
func workingDirs() []string {
	dir, err := os.Getwd()
	if err != nil || dir == "/" {
		return nil
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil && real != dir {
		return []string{real, dir}
	}
	return []string{dir}
}

// relative returns the path from the current directory to a file that is below it, or in the same
// Git checkout. It returns other paths and names unchanged.
func relative(path string) string {
	if !filepath.IsAbs(path) {
		return path
	}
	for _, dir := range workingDirs() {
		if strings.HasPrefix(path+"/", rootOf(dir)+"/") {
			rel, _ := filepath.Rel(dir, path) // both are absolute
			if filepath.Ext(rel) == "" && !strings.Contains(rel, "/") {
				return "./" + rel // a bare name would be a system or an image
			}
			return rel
		}
	}
	return path
}

// rootOf returns the root of the Git checkout that has a directory, or else the directory.
func rootOf(dir string) string {
	for above := dir; above != "/"; above = filepath.Dir(above) {
		if _, err := os.Lstat(filepath.Join(above, ".git")); err == nil {
			return above
		}
	}
	return dir
}

// hasCheckout reports whether a word has the absolute path of a file below the current directory.
func hasCheckout(word string) bool {
	return strings.Contains(word, "/") && slices.ContainsFunc(workingDirs(), func(dir string) bool { return strings.Contains(word, dir+"/") })
}

// checkoutMark stands for the current directory. JSON never has this byte.
const checkoutMark = "\x01"

// markCheckout replaces the current directory in the paths of some JSON.
func markCheckout(text []byte) []byte {
	for _, dir := range workingDirs() {
		text = bytes.ReplaceAll(text, inJSON(dir+"/"), []byte(checkoutMark))
	}
	return text
}

// restoreCheckout is the inverse of markCheckout, in any directory.
func restoreCheckout(text []byte) []byte {
	dir, _ := os.Getwd() // or the paths begin at the root
	return bytes.ReplaceAll(text, []byte(checkoutMark), inJSON(dir+"/"))
}

func inJSON(s string) []byte {
	b, _ := json.Marshal(s) // any string has a JSON form
	return b[1 : len(b)-1]
}
