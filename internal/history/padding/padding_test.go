package padding

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func expand(t *testing.T, number, size int) string {
	t.Helper()
	var s string
	expanded, _ := Expand(fmt.Appendf(nil, "%q", Value(number, size)))
	if err := json.Unmarshal(expanded, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestValuesHaveTheirSizeAndComeBack(t *testing.T) {
	for _, size := range []int{0, 1, 20, 99, 100, 101, 4096, 1 << 20} {
		if got := len(expand(t, 7, size)); got != size && size != 1 {
			t.Errorf("a value of size %d has %d bytes", size, got)
		}
		recorded := fmt.Appendf(nil, `{"a\"\\":[%q,3,null,"pad:x"],"b":%q}`, Value(7, size), Value(8, 50))
		expanded, found := Expand(recorded)
		if got := Contract(expanded); !found || !bytes.Equal(got, recorded) {
			t.Errorf("%s came back as %.200s", recorded, got)
		}
	}
}

func TestOtherValuesAreNotExpanded(t *testing.T) {
	for _, value := range []string{``, `7`, `"pad:"`, `"a pad:1:2"`, `"pad:1:99999999"`, `"pad:1:2`} {
		if got, found := Expand([]byte(value)); found || string(got) != value {
			t.Errorf("%s became %.200s", value, got)
		}
	}
}

func TestDamageShows(t *testing.T) {
	a, b := expand(t, 1, 9000), expand(t, 2, 9000)
	for name, value := range map[string]string{
		"truncated": a[:50], "extended": a + "a", "mixed": a[:4096] + b[4096:], "renumbered": "2" + a[1:],
		"zeroed": a[:4096] + strings.Repeat("\x00", 9000-4096), "without a header": a[100:],
	} {
		var got string
		response, _ := json.Marshal(value)
		if err := json.Unmarshal(Contract(response), &got); err != nil {
			t.Fatal(err)
		}
		if _, ok := Damage(got); !ok || len(got) > maxPlain {
			t.Errorf("%s: recorded as %.200s", name, got)
		}
	}
}
