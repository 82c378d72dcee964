package runspec

import (
	"testing"
)

func TestOptionsAreDrawnUnlessGiven(t *testing.T) {
	subject, err := FindSystem("node", "")
	if err != nil {
		t.Fatal(err)
	}
	given := map[string]string{"trailing-logs": "7"}
	usual, drawn := 0, make(map[string]bool)
	for seed := range int64(40) {
		set := DrawSet(seed, subject, given)
		if set["trailing-logs"] != "7" || len(given) != 1 {
			t.Fatalf("seed %d: %v of %v", seed, set, given)
		}
		if again := DrawSet(seed, subject, given); again["snapshot-threshold"] != set["snapshot-threshold"] {
			t.Errorf("seed %d: %v, and again %v", seed, set, again)
		}
		drawn[set["snapshot-threshold"]] = true
		if set["snapshot-threshold"] == "" {
			usual++
		}
	}
	if usual == 0 || len(drawn) < 10 {
		t.Errorf("%d of 40 seeds have the usual options; drawn were %v", usual, drawn)
	}
}
