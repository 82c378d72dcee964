//go:build !wasip1

package values

import (
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// An unsyncableFS fails each sync of a file or a folder.
type unsyncableFS struct{ vfs.FS }

type unsyncable struct{ vfs.File }

func (unsyncable) Sync() error { return errors.New("input/output error") }

func (u unsyncableFS) OpenDir(name string) (vfs.File, error) {
	f, err := u.FS.OpenDir(name)
	return unsyncable{f}, err
}

func (u unsyncableFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := u.FS.Create(name, c)
	return unsyncable{f}, err
}

// TestADiskThatCannotSyncIsGoodEnough: pebble panics at a folder that cannot be synced, and nothing
// here has to be.
func TestADiskThatCannotSyncIsGoodEnough(t *testing.T) {
	d, err := openEngine(unsyncableFS{vfs.NewMem()}, "values", func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	if err := d.set(1, []byte("x")); err != nil {
		t.Error(err)
	}
	if b, err := d.get(1); string(b) != "x" || err != nil {
		t.Errorf("%q, %v", b, err)
	}
	if err := d.close(); err != nil {
		t.Error(err)
	}
}

// Pebble's own compactions leave all of these records on the disk, since no two flushes of
// deletions overlap.
func TestRecordsRemovedInOrderLeaveAnIdleDisk(t *testing.T) {
	const length = 16 << 10
	const records = 4 * garbageBytes / length
	dir := t.TempDir()
	d, err := openDisk(dir, func(err error) { t.Error(err) })
	check(t, err)
	defer func() { check(t, d.close()) }()
	record := func(number uint64) []byte { return slices.Repeat(keyOf(number), length/8) }
	for number := range uint64(records) {
		check(t, d.set(number, record(number)))
	}
	check(t, d.(*engine).Compact(t.Context(), keyOf(0), keyOf(records), false))
	for number := range uint64(records) {
		if number%100 != 0 {
			check(t, d.remove(number, length))
		}
	}
	await(t, "the disk forgets", func() bool { return sizeOf(t, dir) < garbageBytes*5/4 })
	for number := uint64(0); number < records; number += 100 {
		if b, err := d.get(number); err != nil || !slices.Equal(b, record(number)) {
			t.Errorf("record %d has changed: %v", number, err)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
