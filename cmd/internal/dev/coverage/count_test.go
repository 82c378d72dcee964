package main

import (
	"strings"
	"testing"
)

func TestTotalsSayWhatTheyLeaveOut(t *testing.T) {
	files, err := parseProfile([]byte(`mode: atomic
rift/node/wal/wal.go:1.1,2.2 2 7
rift/node/wal/wal.go:3.1,4.2 1 0
rift/node/rpc/rift.pb.go:1.1,2.2 4 0
rift/node/internal/cluster/bugs_time.go:1.1,2.2 1 0
rift/cmd/node/main.go:1.1,2.2 9 1
`))
	if err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	report(&printed, files)
	for _, want := range []string{"node/wal 66.6 % 2 of 3", "node/... 25.0 % 2 of 8", "support 50.0 % 2 of 4", "bugs 66.6 % 2 of 3"} {
		if !strings.Contains(strings.Join(strings.Fields(printed.String()), " "), want) {
			t.Errorf("%q is missing in:\n%s", want, &printed)
		}
	}
}
