package containerspec

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestContentSurvivesJSON(t *testing.T) {
	want := []Content{"text\n", "TZif\x00\xff"}
	var got []Content
	b, err := json.Marshal(want)
	if err != nil || json.Unmarshal(b, &got) != nil || !slices.Equal(got, want) {
		t.Errorf("%s gives %q, %v", b, got, err)
	}
}

func TestOnlyWholeAddressesAreReplaced(t *testing.T) {
	m := AddressMap{"10.0.0.1": "198.18.0.11", "10.0.0.0/16": "198.18.0.0/24"}
	const text, want = "10.0.0.1:80,10.0.0.10 110.0.0.1 10.0.0.1/32 10.0.0.0/16", "198.18.0.11:80,10.0.0.10 110.0.0.1 198.18.0.11/32 198.18.0.0/24"
	if got := m.Replace(text); got != want {
		t.Errorf("got %q", got)
	}
}
