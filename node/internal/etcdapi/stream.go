package etcdapi

import (
	"google.golang.org/grpc"
)

// receive returns the requests of a stream, and closes the channel after the last. Only the return
// of the stream's handler interrupts Recv, so the handler cannot wait for the goroutine.
func receive[Req, Res any](stream grpc.BidiStreamingServer[Req, Res]) <-chan *Req {
	requests := make(chan *Req)
	go func() {
		defer close(requests)
		for {
			r, err := stream.Recv()
			if err != nil { // anything but io.EOF also ends the stream's context
				return
			}
			select {
			case requests <- r:
			case <-stream.Context().Done():
				return
			}
		}
	}()
	return requests
}
