//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

type timerFile struct {
	counter
	countdown
}

func (t *thread) timerfdCreate() int64 {
	f := new(timerFile)
	f.countdown = countdown{machine: t.machine, clock: t.int(0), expired: func() { f.add(1) }}
	return t.attach(t.execute(), f, t.args[1])
}

func (t *thread) timerfdSettime() int64 {
	f, ok := t.object(0).(*timerFile)
	switch {
	case !ok:
		return pass
	case t.badTimer(t.args[2]):
		return failure(unix.EINVAL)
	case t.args[1]&unix.TFD_TIMER_CANCEL_ON_SET != 0:
		return t.refuse("TFD_TIMER_CANCEL_ON_SET", unix.EINVAL)
	}
	f.count = 0
	return t.settime(&f.countdown)
}

func (t *thread) timerfdGettime() int64 {
	f, ok := t.object(0).(*timerFile)
	if !ok {
		return pass
	}
	store(t, t.args[1], f.left())
	return 0
}
