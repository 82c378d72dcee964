package sidecar

import (
	"encoding/binary"
	"io"
	"log"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// remembered is how long the other kernel may cache names and attributes of files.
const remembered = time.Second

// serveFiles serves this machine's files to another kernel, with this process's permissions, until
// the stream closes.
func serveFiles(stream net.Conn) {
	defer stream.Close()
	root, err := fs.NewLoopbackRoot("/")
	if err != nil {
		return
	}
	keep := remembered
	o := &fs.Options{EntryTimeout: &keep, AttrTimeout: &keep, MountOptions: fuse.MountOptions{
		MaxWrite: maxData, EnableLocks: true, Logger: log.New(io.Discard, "", 0),
	}}
	server := fuse.NewProtocolServer(fs.NewNodeFS(root, o), &o.MountOptions)
	var (
		sending sync.Mutex
		running sync.WaitGroup
		buffers = sync.Pool{New: func() any { b := make([]byte, maxData+maxHeaders); return &b }}
	)
	defer running.Wait()
	answer := func(request []byte) {
		buffer := buffers.Get().(*[]byte)
		defer buffers.Put(buffer)
		n, status := server.HandleRequest([][]byte{request}, [][]byte{*buffer})
		if !status.Ok() {
			n = refuse(*buffer, request, syscall.EIO)
		}
		if n > 0 {
			sending.Lock()
			defer sending.Unlock()
			_, _ = stream.Write((*buffer)[:n]) // on an error, the next read fails, too
		}
	}
	for first := true; ; first = false {
		request, err := readMessage(stream)
		if err != nil {
			return
		}
		if first { // the first request negotiates the protocol
			answer(request)
			continue
		}
		running.Go(func() { answer(request) })
	}
}

// refuse writes the response to an unreadable request, and returns its length.
func refuse(answer, request []byte, why syscall.Errno) int {
	const length, requestID = 16, 8
	clear(answer[:length])
	binary.NativeEndian.PutUint32(answer, length)
	binary.NativeEndian.PutUint32(answer[4:], uint32(-int32(why)))
	copy(answer[8:length], request[requestID:requestID+8])
	return length
}
