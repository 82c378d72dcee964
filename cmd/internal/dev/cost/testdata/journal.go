// Command journal is a store that appends its writes to a file, and replaces that at each start.
// Its arguments are an address and a directory.
package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync"
)

var (
	mu      sync.Mutex
	values  = make(map[string][]byte)
	journal *os.File
)

func check(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		log.Fatal(err)
	}
}

// replay applies the intact records at the start of a journal, and returns them.
func replay(all []byte) []byte {
	const header = 8 // a length and a checksum
	rest := all
	for len(rest) >= header {
		end := header + int(binary.BigEndian.Uint32(rest))
		if end == header || end > len(rest) || crc32.ChecksumIEEE(rest[header:end]) != binary.BigEndian.Uint32(rest[4:]) {
			break
		}
		key, value, _ := bytes.Cut(rest[header:end], []byte{0})
		values[string(key)], rest = value, rest[end:]
	}
	return all[:len(all)-len(rest)]
}

func commit(records []byte) {
	_, err := journal.Write(replay(records))
	check(err)
	check(journal.Sync())
}

func serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	mu.Lock()
	defer mu.Unlock()
	if err != nil {
		w.WriteHeader(http.StatusInternalServerError)
	} else if r.Method == http.MethodPost {
		record := append([]byte(r.URL.Path+"\x00"), body...)
		commit(append(binary.BigEndian.AppendUint64(nil, uint64(len(record))<<32|uint64(crc32.ChecksumIEEE(record))), record...))
	} else if value, ok := values[r.URL.Path]; ok {
		w.Write(value)
	} else {
		w.WriteHeader(http.StatusNotFound)
	}
}

func main() {
	dir, err := os.Open(os.Args[2])
	check(err, dir.Chdir())
	saved, err := os.ReadFile("records")
	if !errors.Is(err, os.ErrNotExist) {
		check(err)
	}
	journal, err = os.Create("records.next")
	check(err)
	commit(saved)
	check(os.Rename("records.next", "records"))
	check(dir.Sync())
	listener, err := net.Listen("tcp", os.Args[1])
	check(err)
	fmt.Println(listener.Addr())
	check(http.Serve(listener, http.HandlerFunc(serve)))
}
