//go:build linux

package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const repository = "../../../../"

func TestChecksHaveEveryExampleOfTheREADME(t *testing.T) {
	readme, err := os.ReadFile(repository + "README.md")
	if err != nil {
		t.Fatal(err)
	}
	var shown []string
	for _, match := range regexp.MustCompile(`(?m)^ +\$ bin/(rift [^#\n]*)`).FindAllSubmatch(readme, -1) {
		shown = append(shown, strings.TrimSpace(string(match[1])))
	}
	if checked := []string{bugExample, runExample, simExample, replayExample}; !slices.Equal(shown, checked) {
		t.Errorf("the README shows %q, but the checks run %q", shown, checked)
	}
}

func TestChecksHaveTheCommandOfMakeChaos(t *testing.T) {
	makefile, err := os.ReadFile(repository + "Makefile")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(makefile), "$(RIFT)", "rift")
	for _, match := range regexp.MustCompile(`(?m)^(CHAOS_\w+) *\?= (.+)`).FindAllStringSubmatch(text, -1) {
		text = strings.ReplaceAll(text, "$("+match[1]+")", match[2])
	}
	if !strings.Contains(text, "\t"+chaosCommand+" --seed ") {
		t.Errorf("make chaos does not run %q", chaosCommand)
	}
}

func TestChoose(t *testing.T) {
	chosen, checked, err := choose([]string{"arm64", "plain", "laptop/replay-c"})
	const want = "[arm64/clocks arm64/chaos arm64/no-simulation laptop/replay-c]"
	if err != nil || len(chosen) != 1 || chosen[0].name != "plain" || fmt.Sprint(checked) != want {
		t.Errorf("%v, %v, %v; want plain and %s", chosen, checked, err, want)
	}
	if _, _, err := choose([]string{"arm64/soak"}); err == nil {
		t.Error("a check was chosen for a machine that it does not apply to")
	}
}
