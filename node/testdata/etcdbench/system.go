package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// members is how many each system has.
const members = 3

// A kind is one of the systems that are compared.
type kind struct {
	name string
	// command is the program of member i, whose addresses are those of all.
	command func(o options, dir string, i int, clients, peers []string) *exec.Cmd
	// found is the program that founds the cluster on a running member; nil if there is none.
	found func(o options, client string) *exec.Cmd
}

// A system is a running cluster.
type system struct {
	kind
	options        options
	dir            string
	clients, peers []string
	running        []*exec.Cmd
	leader         string
	founded        bool
}

func start(ctx context.Context, k kind, o options) (*system, error) {
	s := &system{kind: k, options: o, dir: filepath.Join(o.dir, k.name), clients: make([]string, members), peers: make([]string, members)}
	for i := range members {
		var err error
		if s.clients[i], err = freeAddress(); err != nil {
			return nil, err
		}
		if s.peers[i], err = freeAddress(); err != nil {
			return nil, err
		}
	}
	if err := s.launch(ctx); err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

// freeAddress is an address where nobody listens just now. Its port is below those that connections
// get, which might have it when the member starts.
func freeAddress() (string, error) {
	for {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000)))
		switch {
		case err == nil:
			return l.Addr().String(), l.Close()
		case !errors.Is(err, syscall.EADDRINUSE):
			return "", err
		}
	}
}

// launch starts all members, and returns when each serves writes and reads.
func (s *system) launch(ctx context.Context) error {
	s.running = nil
	for i := range members {
		dir := filepath.Join(s.dir, strconv.Itoa(i))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		c := s.command(s.options, dir, i, s.clients, s.peers)
		log, err := os.OpenFile(filepath.Join(s.dir, fmt.Sprintf("%d.log", i)), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		c.Stdout, c.Stderr = log, log
		c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := errors.Join(c.Start(), log.Close()); err != nil {
			return err
		}
		s.running = append(s.running, c)
		if i == 0 && s.found != nil && !s.founded {
			if out, err := s.found(s.options, s.clients[0]).CombinedOutput(); err != nil {
				return fmt.Errorf("found the cluster: %w: %s", err, out)
			}
			s.founded = true
		}
	}
	return s.await(ctx)
}

// await waits until all members serve, and notes the leader.
func (s *system) await(ctx context.Context) error {
	for deadline := time.Now().Add(5 * time.Minute); ; {
		err := s.findLeader(ctx)
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			log, _ := os.ReadFile(filepath.Join(s.dir, "0.log"))
			return fmt.Errorf("not ready: %w\n%s", err, log[max(0, len(log)-2000):])
		}
		time.Sleep(5 * time.Millisecond) // there is nothing to wait for but another answer
	}
}

func (s *system) findLeader(ctx context.Context) error {
	s.leader = ""
	for _, address := range s.clients {
		client, err := connect(address)
		if err != nil {
			return err
		}
		// The timeout is short because etcd may drop a request during an election.
		try, cancel := context.WithTimeout(ctx, time.Second)
		leads, err := client.leads(try)
		cancel()
		client.close()
		if err != nil {
			return err
		}
		if leads {
			s.leader = address
		}
	}
	if s.leader == "" {
		return errors.New("there is no leader")
	}
	return nil
}

// stop ends all members at once, and returns the processor time that they have used.
func (s *system) stop() (cpu time.Duration) {
	for _, c := range s.running {
		_ = c.Process.Kill() // it has ended, then
	}
	for _, c := range s.running {
		_ = c.Wait() // it was killed
		cpu += c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	}
	s.running = nil
	return cpu
}

// cpu returns the processor time that the running members have used.
func (s *system) cpu() (total time.Duration, err error) {
	const tick = 10 * time.Millisecond
	for _, c := range s.running {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.Process.Pid))
		if err != nil {
			return 0, err
		}
		_, fields, _ := strings.Cut(string(stat), ") ")
		for _, field := range strings.Fields(fields)[11:13] { // utime and stime
			ticks, err := strconv.Atoi(field)
			if err != nil {
				return 0, err
			}
			total += time.Duration(ticks) * tick
		}
	}
	return total, nil
}

// memory is what all members have in memory, in MiB: now, and at most since they started.
func (s *system) memory() (now, most float64, err error) {
	for _, c := range s.running {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.Process.Pid))
		if err != nil {
			return 0, 0, err
		}
		for line := range strings.Lines(string(status)) {
			var kB float64
			if n, _ := fmt.Sscanf(line, "VmRSS: %f kB", &kB); n == 1 {
				now += kB / 1024
			}
			if n, _ := fmt.Sscanf(line, "VmHWM: %f kB", &kB); n == 1 {
				most += kB / 1024
			}
		}
	}
	return now, most, nil
}
