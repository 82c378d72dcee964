package rerun

import (
	"bytes"
	"compress/flate"
	_ "embed" // for dictionary
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"
	"strings"

	"rift/harness/history"
)

// version begins the value of --rest. Another dictionary needs another version, and lines of this
// one must stay readable.
const version = 1

// dictionary has typical tests. A test by itself is too short for deflate to find repetitions in.
//
//go:embed dictionary.txt
var dictionary []byte

// maxText limits the bytes of JSON that are read from --rest, far beyond what a line has room for.
const maxText = 1 << 20

// sumSize is the size of the checksum in --rest, in bytes.
const sumSize = 3

// rest is the content of --rest.
type rest struct {
	history.Test
	Listed    bool   `json:"listed,omitempty"`     // it has a list of operations, even an empty one
	IsWritten bool   `json:"is_written,omitempty"` // see [history.Test.HasWrittenPlan]
	EndsEarly bool   `json:"ends_early,omitempty"`
	Reads     string `json:"files_read,omitempty"` // see [Build]
	// CommandSum shows whether the command after --rest has been cut off.
	CommandSum string `json:"command_sum,omitempty"`
}

// test returns the test that r describes.
func (r rest) test() history.Test {
	if r.Listed && r.Ops == nil {
		r.Ops = []history.TimedOp{}
	}
	if r.IsWritten {
		r.Written = history.PlanDigest(r.Plan)
	}
	return r.Test
}

// text returns r as a line of JSON, with a mark in place of the current directory.
func (r rest) text() []byte {
	var b bytes.Buffer
	out := json.NewEncoder(&b)
	out.SetEscapeHTML(false) // that would change the values of operations
	_ = out.Encode(r)        // a test is stored as JSON
	return markCheckout(b.Bytes())
}

// encode returns the version, and then a checksum and the compressed text in base64.
func (r rest) encode() string {
	var b bytes.Buffer
	w, _ := flate.NewWriterDict(&b, flate.BestCompression, dictionary) // the level is valid
	_, _ = w.Write(r.text())                                           // a buffer accepts everything
	_ = w.Close()
	packed := b.Bytes()
	return fmt.Sprint(version, ".", base64.RawURLEncoding.EncodeToString(append(checksum(packed), packed...)))
}

func checksum(b []byte) []byte {
	return binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(b))[:sumSize]
}

// decode is the inverse of encode.
func decode(value string) (r rest, err error) {
	damaged := errors.New("its checksum does not match; " + copyAgain)
	number, text, whole := strings.Cut(value, ".")
	switch v, err := strconv.Atoi(number); {
	case err != nil || v < 1 || !whole:
		return r, damaged
	case v > version:
		return r, fmt.Errorf("it has format %d, which needs a later release of rift; --%s names that release", v, BuildFlag)
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(b) <= sumSize || !bytes.Equal(b[:sumSize], checksum(b[sumSize:])) {
		return r, damaged
	}
	plain, err := io.ReadAll(io.LimitReader(flate.NewReaderDict(bytes.NewReader(b[sumSize:]), dictionary), maxText))
	if err == nil {
		err = json.Unmarshal(restoreCheckout(plain), &r)
	}
	if err != nil {
		return r, fmt.Errorf("it does not describe a test: %w", err)
	}
	r.Test = portable(r.Test) // only plain flags may name a system, a program or a machine
	return r, nil
}
