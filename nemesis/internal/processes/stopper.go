package processes

import (
	"context"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
)

// stopper stops the processes of one node. All its methods may be called again.
type stopper interface {
	// stop begins to stop the processes: threads tells when they are.
	stop() error
	// resume lets the processes run. It ignores those that have ended meanwhile.
	resume() error
	// threads counts the node's threads, and those of them that are stopped.
	threads() (all, stopped int, err error)
	// resumed reports whether nothing is stopped any more.
	resumed() (bool, error)
	close()
}

// stopperFunc declares how a stopper is made on a node's machine. Its release lets the node run.
func stopperFunc(name string, of func(fault.Host) (stopper, error)) remote.Func[fault.Host, remote.Ref[stopper]] {
	return remote.NewFunc(name, func(ctx context.Context, h fault.Host) (remote.Ref[stopper], error) {
		s, err := of(h)
		if err != nil {
			return remote.Ref[stopper]{}, err
		}
		return remote.Keep(ctx, s, func() error {
			defer s.close()
			return s.resume()
		}), nil
	})
}

type threadCount struct{ All, Stopped int }

var (
	stopNode     = remote.NewAction("stopper.stop", stopper.stop)
	resumeNode   = remote.NewAction("stopper.resume", stopper.resume)
	isResumed    = remote.NewGetter("stopper.resumed", stopper.resumed)
	countThreads = remote.NewGetter("stopper.threads", func(s stopper) (n threadCount, err error) {
		n.All, n.Stopped, err = s.threads()
		return n, err
	})
)
