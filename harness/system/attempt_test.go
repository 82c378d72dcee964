package system

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/internal/etcd"
	"rift/harness/internal/redis"
)

// clientsAt are clients of each system that speaks HTTP, at an address of this machine.
func clientsAt(t *testing.T, address string) map[string]harness.Client {
	t.Helper()
	n := harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}
	reference := newReferenceClient(n, history.Test{})
	reference.Base = "http://" + address
	all := map[string]harness.Client{"node": reference}
	port := netip.MustParseAddrPort(address).Port()
	for name, d := range map[string]custom.Driver{"etcd": etcd.Driver{Port: port}, "redis": redis.Driver{Port: port}} {
		c, err := d.Open(t.Context(), n, history.Test{})
		if err != nil {
			t.Fatal(err)
		}
		all[name] = c
	}
	t.Cleanup(func() {
		for _, c := range all {
			c.Close()
		}
	})
	return all
}

var writeOne = history.Op{F: "write", Key: "k", Value: json.RawMessage("1")}

// deaf listens on a port of this machine, and takes no connection: one more than it has room for is
// tried in vain, as with a node that is cut off. The function that it returns makes room.
func deaf(t *testing.T) (address string, hear func()) {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	if err := unix.Listen(fd, 0); err != nil {
		t.Fatal(err)
	}
	file := os.NewFile(uintptr(fd), "deaf")
	listener, err := net.FileListener(file)
	if err != nil {
		t.Fatal(err)
	}
	file.Close()
	t.Cleanup(func() { listener.Close() })
	address = listener.Addr().String()
	first, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { first.Close() })
	return address, func() {
		go func() {
			for {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				go func() {
					defer conn.Close()
					for in := bufio.NewReader(conn); ; {
						req, err := http.ReadRequest(in)
						if err != nil {
							return
						}
						_, _ = io.Copy(io.Discard, req.Body)
						fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")
					}
				}()
			}
		}()
	}
}

// TestAConnectionThatIsNeverMadeDidNothing uses a node that does not answer at all. Requests to it
// certainly do not happen. Once it listens, the same client connects at once.
func TestAConnectionThatIsNeverMadeDidNothing(t *testing.T) {
	address, hear := deaf(t)
	clients := clientsAt(t, address)
	for name, c := range clients {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err := c.Invoke(ctx, writeOne)
		cancel()
		if outcomeOf(err) != history.Fail {
			t.Errorf("%s: %v: %v, want fail", name, outcomeOf(err), err)
		}
	}
	hear()
	for _, name := range []string{"node", "etcd"} {
		if _, err := clients[name].Invoke(t.Context(), writeOne); err != nil {
			t.Errorf("%s, once the node listens: %v", name, err)
		}
	}
}

// TestASilentNodeMayHaveDoneIt has a node that takes requests, and does not answer in time.
func TestASilentNodeMayHaveDoneIt(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for name, c := range clientsAt(t, listener.Addr().String()) {
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			first := make([]byte, 64)
			if n, _ := conn.Read(first); strings.Contains(string(first[:n]), "INFO") { // Redis's client asks who leads
				_, _ = io.WriteString(conn, "+role:master\r\n")
				_, _ = conn.Read(first)
			}
			// The request is under way.
			cancel()
			_, _ = io.Copy(io.Discard, conn)
		}()
		if _, err := c.Invoke(ctx, writeOne); outcomeOf(err) != history.Info {
			t.Errorf("%s: %v: %v, want info", name, outcomeOf(err), err)
		}
		cancel()
	}
}

// TestWhatANodeHasSeenIsNeverCertainNotToHaveHappened has a node that closes connections at any
// moment: what it has been asked for whole must not be said not to have happened.
func TestWhatANodeHasSeenIsNeverCertainNotToHaveHappened(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var (
		mu    sync.Mutex
		seen  = make(map[string]bool)
		draws = rand.New(rand.NewPCG(1, 1))
		done  sync.WaitGroup
	)
	draw := func(n int) int {
		mu.Lock()
		defer mu.Unlock()
		return draws.IntN(n)
	}
	serve := func(conn net.Conn) {
		defer conn.Close()
		for in := bufio.NewReader(conn); draw(5) > 0; {
			req, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, req.Body)
			mu.Lock()
			seen[req.URL.Path] = true
			mu.Unlock()
			if draw(5) == 0 {
				return
			}
			fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")
		}
	}
	done.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			done.Go(func() { serve(conn) })
		}
	})
	c := clientsAt(t, listener.Addr().String())["node"]
	outcomes := make(map[history.Type]int)
	for i := range 500 {
		key := fmt.Sprint(i)
		_, err := c.Invoke(t.Context(), history.Op{F: "write", Key: key, Value: json.RawMessage("1")})
		outcome := outcomeOf(err)
		outcomes[outcome]++
		mu.Lock()
		if happened := seen["/v1/kv/"+key]; happened && outcome == history.Fail || !happened && outcome == history.OK {
			t.Errorf("write %d: the node has seen it: %t; the client says %v: %v", i, happened, outcome, err)
		}
		mu.Unlock()
	}
	if outcomes[history.OK] == 0 || outcomes[history.Info] == 0 {
		t.Errorf("outcomes %v: want some of each", outcomes)
	}
	c.Close()
	listener.Close()
	done.Wait()
}

// outcomeOf is what the driver makes of a client's answer.
func outcomeOf(err error) history.Type {
	switch {
	case err == nil:
		return history.OK
	case errors.Is(err, harness.ErrDidNotHappen):
		return history.Fail
	}
	return history.Info
}
