package counter

import "testing"

func TestSendersAreAllHeard(t *testing.T) {
	const senders, each = 3, 8
	ticks, heard := make(chan int), 0
	for range senders {
		go func() {
			for range each {
				ticks <- 1
			}
		}()
	}
	for range senders * each {
		heard += <-ticks
	}
	if heard != senders*each {
		t.Errorf("heard %d", heard)
	}
}
