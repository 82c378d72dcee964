package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
)

// Files and connections carry records: a length, a checksum, and that many bytes of JSON.
const (
	headerSize = 8
	maxRecord  = 4 * maxValue
)

var errDamaged = errors.New("damaged record")

// appendRecord appends the record for v to b.
func appendRecord(b []byte, v any) []byte {
	payload, err := json.Marshal(v)
	check(err)
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(payload))
	return append(b, payload...)
}

// readRecord decodes the next record into v.
func readRecord(r io.Reader, v any) error {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return err
	}
	n, sum := binary.BigEndian.Uint32(header[:]), binary.BigEndian.Uint32(header[4:])
	if n == 0 || n > maxRecord {
		return errDamaged
	}
	payload := make([]byte, n)
	if _, err := io.ReadFull(r, payload); err != nil {
		return err
	}
	if crc32.ChecksumIEEE(payload) != sum {
		return errDamaged
	}
	return json.Unmarshal(payload, v)
}
