package finding

import (
	"strings"
	"testing"

	"rift/harness/history"
)

func TestTheNoteOnRealFileSystemsFitsTheDiskModel(t *testing.T) {
	for _, tt := range []struct{ disk, loss, call, has, lacks string }{
		{"", "second-half", "write", "real ext4 has left zeros at the end of a growing file", "rename"},
		{"", "second-half", "write", "have not seen ext4 leave an existing page torn between sectors, but it", "new page"},
		{"ext4", "first-half", "rename", "real ext4 has left a file of zeros after a rename over another.", "not seen"},
		{"ext4", "data", "rename", "have not seen ext4 leave an empty file after a rename", "real ext4"},
		{"xfs", "data", "rename", "real XFS has left an empty file after a rename", "ext4"},
		{"xfs", "second-half", "write", "real XFS has left an overwrite without", "zeros"},
		{"btrfs", "first-half", "write", "real btrfs has left", "torn"},
		{"strict", "length", "write", "the strict disk can leave a write cut inside a page.", "zeros"},
		{"strict", "second-half", "write", "real ext4 and btrfs left zeros at the end of a growing file.", "rename"},
		{"strict", "older-names", "unlink", "the strict disk can leave an unsynced directory change", "real"},
		{"ext4", "older-names", "unlink", "", "."},
		{"ext4", "all", "write", "", "."},
	} {
		note := realStates(tt.disk, tt.loss, []history.FileCall{{Call: tt.call}})
		if !strings.Contains(note, tt.has) || strings.Contains(note, tt.lacks) {
			t.Errorf("%s after a %s on %q: got %q, want %q without %q", tt.loss, tt.call, tt.disk, note, tt.has, tt.lacks)
		}
	}
}
