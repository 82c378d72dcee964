package history

import (
	"testing"
	"time"
)

func TestSurroundingsCanBeParsedAgain(t *testing.T) {
	all := Surroundings{Later: Duration(time.Hour + time.Millisecond), Midnight: 2, Zone: "Asia/Kolkata", Directories: 3, Tests: 4, Ports: true}
	if n := len(all.Fewer()); n != 6 {
		t.Errorf("it has %d parts", n)
	}
	for _, want := range append(all.Fewer(), all, Surroundings{}) {
		if got, err := ParseSurroundings(want.String()); got != want || err != nil {
			t.Errorf("%s: got %s, %v", want, got, err)
		}
	}
	for _, text := range []string{"weather=rain", "later=soon", "midnight=-1", "ports"} {
		if _, err := ParseSurroundings(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
