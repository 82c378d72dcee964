package guest

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
)

// device is the descriptor over which the simulation and the program exchange frames.
const device = 100

// world is the connection to the simulation.
var world = sync.OnceValues(func() (*mux, error) {
	if err := syscall.SetNonblock(device, true); err != nil {
		return nil, fmt.Errorf("open the simulated network: %w", err)
	}
	return newMux(os.NewFile(device, "network")), nil
})

// Terminated returns a context that ends when the program is asked to shut down, or when ctx ends.
// Outside of simulations, SIGTERM asks for that.
func Terminated(ctx context.Context) (context.Context, error) {
	m, err := world()
	if err != nil {
		return nil, err
	}
	terminated, stop := context.WithCancel(ctx)
	go func() {
		select {
		case <-m.stop:
		case <-ctx.Done():
		}
		stop()
		// Ending now would hide a leak from a program that counts its goroutines.
		<-ctx.Done()
	}()
	return terminated, nil
}

// Listen listens at an address of the form IP:port.
func Listen(address string) (net.Listener, error) {
	m, err := world()
	if err != nil {
		return nil, err
	}
	return m.listen(address)
}

// Dial connects to an address of the form IP:port.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	m, err := world()
	if err != nil {
		return nil, err
	}
	return m.dial(ctx, address)
}
