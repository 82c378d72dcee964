// Package echo is a minimal node for trying out faults. It echoes TCP traffic and writes to its
// disk.
package echo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// Command is the hidden subcommand that runs an echo node: rift echo PORT [DIR].
const Command = "echo"

// Serve echoes everything received on the port until ctx is done.
func Serve(ctx context.Context, port string) error {
	var config net.ListenConfig
	l, err := config.Listen(ctx, "tcp4", net.JoinHostPort("", port))
	if err != nil {
		return err
	}
	return serve(ctx, l)
}

func serve(ctx context.Context, l net.Listener) error {
	stop := context.AfterFunc(ctx, func() { l.Close() })
	defer stop()
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if errors.Is(err, syscall.EMFILE) { // the files fault
			time.Sleep(5 * time.Millisecond)
			continue
		}
		if err != nil {
			return err
		}
		go func() {
			defer c.Close()
			_, _ = io.Copy(c, c) // a broken connection concerns only its client
		}()
	}
}

// KeepWriting repeatedly creates, syncs and reads files in dir, and extends a log there, until ctx
// is done. It returns the error of a failing or full disk, on which a store would exit, and ignores
// others.
func KeepWriting(ctx context.Context, dir string) error {
	const (
		files = 10
		size  = 8 << 10
		every = 10 * time.Millisecond
	)
	tick := time.NewTicker(every)
	defer tick.Stop()
	started := time.Now()
	for i := 0; ; i++ {
		path := filepath.Join(dir, fmt.Sprint("file", i%files))
		err := errors.Join(writeAndRead(path, bytes.Repeat([]byte{byte(i)}, size)), writeRecord(filepath.Join(dir, "log"), started, i))
		if errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC) {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// writeRecord writes the ith record of a circular log. It includes when the node started, so that
// it differs from the record that was there before a restart.
func writeRecord(path string, started time.Time, i int) error {
	const records, size = 1000, 64
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(fmt.Appendf(nil, "%31d %31d\n", started.UnixNano(), i), int64(i%records*size))
	return errors.Join(err, f.Close())
}

// writeAndRead replaces a file, and reads it back.
func writeAndRead(path string, content []byte) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	_, err = os.ReadFile(path)
	return err
}
