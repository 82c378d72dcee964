package gateway_test

import (
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
)

// A relay is a process that copies bytes between its clients and a node. It shows what one more hop
// costs on this machine, before a proxy does any work.

// relayVariable makes the test binary a relay for the address in it.
const relayVariable = "GATEWAY_TEST_RELAY"

// relay serves the listener that is its standard input.
func relay(target string) {
	l := must(net.FileListener(os.Stdin))
	pass := func(to, from net.Conn) {
		defer to.Close()
		// The wrappers avoid splice(2), which needs more system calls for a short message.
		_, _ = io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})
	}
	for {
		client, node := must(l.Accept()), must(net.Dial("tcp", target))
		go pass(client, node)
		go pass(node, client)
	}
}

func spawnRelay(b *testing.B, to server) server {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	socket := must(l.(*net.TCPListener).File())
	defer socket.Close()
	cmd := exec.CommandContext(b.Context(), os.Args[0])
	cmd.Env, cmd.Stdin = []string{relayVariable + "=" + to.address}, socket
	startProcess(b, cmd)
	return server{t: b, address: l.Addr().String()}
}
