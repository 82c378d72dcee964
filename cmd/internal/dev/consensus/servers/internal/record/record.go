// Package record keeps checksummed records in a file that survives power failures.
package record

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
)

// A header has the length of a record, the checksum of that length, and the checksum of the record.
const headerSize = 12

// Read returns the records of a file, or none if it does not exist.
//
// Each record is synced before the next one is written, so a crash can tear only the last. Read
// leaves that one out, and returns an error for any other damage.
func Read(path string) ([][]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var records [][]byte
	for {
		record, ok := decode(data)
		if !ok {
			break
		}
		records = append(records, record)
		data = data[headerSize+len(record):]
	}
	for i := range data {
		if _, ok := decode(data[i:]); ok {
			return nil, fmt.Errorf("%s is corrupt after record %d", path, len(records))
		}
	}
	return records, nil
}

// decode returns the record at the start of data, if it is intact.
func decode(data []byte) (record []byte, ok bool) {
	if len(data) < headerSize || crc32.ChecksumIEEE(data[:4]) != binary.BigEndian.Uint32(data[4:]) {
		return nil, false
	}
	end := headerSize + int(binary.BigEndian.Uint32(data))
	if end > len(data) || crc32.ChecksumIEEE(data[headerSize:end]) != binary.BigEndian.Uint32(data[8:]) {
		return nil, false
	}
	return data[headerSize:end], true
}

func encode(record []byte) []byte {
	header := binary.BigEndian.AppendUint32(nil, uint32(len(record)))
	header = binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(header))
	return append(binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(record)), record...)
}

// A File writes records. It must not be used after an error.
//
// Call Replace before the first Append. That removes a torn record, and it makes durable what an
// earlier process wrote but could not sync.
type File struct {
	Path string
	file *os.File
}

// Append adds a record, and returns when it is durable.
func (f *File) Append(record []byte) error {
	if _, err := f.file.Write(encode(record)); err != nil {
		return err
	}
	if err := f.file.Sync(); err != nil {
		return err
	}
	return nil
}

// Replace atomically replaces all records with one, and returns when it is durable.
func (f *File) Replace(record []byte) error {
	file, err := os.Create(f.Path + ".tmp")
	if err != nil {
		return err
	}
	if f.file != nil {
		f.file.Close() // all its records are synced
	}
	f.file = file
	if err := f.Append(record); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), f.Path); err != nil {
		return err
	}
	if err := syncDir(filepath.Dir(f.Path)); err != nil {
		return err
	}
	return nil
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

// Must stops the process if err is not nil. After a failed write or sync, a node cannot know what
// its disk holds.
func Must(err error) {
	if err != nil {
		panic("storage failed: " + err.Error())
	}
}
