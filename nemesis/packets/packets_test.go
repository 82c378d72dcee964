package packets

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"rift/harness/need"
	"rift/nemesis/netspace"
)

var (
	one = netip.MustParseAddr("198.18.0.11")
	two = netip.MustParseAddr("198.18.0.12")
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newPair creates two network namespaces and connects them with a pair of devices. It returns a
// stream of ten packets from the first to the second.
func newPair(t testing.TB) netspace.Stream {
	t.Helper()
	need.Root(t, "making network namespaces")
	names := []string{fmt.Sprintf("packets-test-%d-1", os.Getpid()), fmt.Sprintf("packets-test-%d-2", os.Getpid())}
	for _, name := range names {
		check(t, netspace.Create(name))
		t.Cleanup(func() { check(t, netspace.Remove(name)) })
	}
	other, err := os.Open(netspace.Path(names[1]))
	check(t, err)
	defer other.Close()
	check(t, netspace.Inside(netspace.Path(names[0]), func() error {
		return netlink.LinkAdd(&netlink.Veth{
			LinkAttrs: netlink.LinkAttrs{Name: "eth0"}, PeerName: "eth0", PeerNamespace: netlink.NsFd(int(other.Fd())),
		})
	}))
	for i, address := range []netip.Addr{one, two} {
		check(t, netspace.Inside(netspace.Path(names[i]), func() error {
			check(t, up("lo"))
			link, err := netlink.LinkByName("eth0")
			check(t, err)
			ip, err := netlink.ParseAddr(address.String() + "/24")
			check(t, err)
			check(t, netlink.AddrAdd(link, ip))
			return up("eth0")
		}))
	}
	// A new link may lose its first ARP request. Packets then wait a second for the next one, and
	// later packets overtake them. A refused connection shows that the link is ready.
	probe := netspace.Probe{From: netspace.Path(names[0]), To: netip.AddrPortFrom(two, 1)}
	if o := netspace.Try(t.Context(), []netspace.Probe{probe}, time.Minute)[0]; !o.Answered {
		t.Fatalf("the namespaces do not reach each other: %+v", o)
	}
	return netspace.Stream{From: netspace.Path(names[0]), To: netspace.Path(names[1]), Address: two, Packets: 10, Size: 64}
}

// up activates a network device.
func up(device string) error {
	link, err := netlink.LinkByName(device)
	if err != nil {
		return err
	}
	return netlink.LinkSetUp(link)
}

// siteOf returns a site at the receiver of a stream.
func siteOf(s netspace.Stream) Site {
	return Site{NetNS: s.To, Table: "rifttest-1", Queue: 1, Senders: []netip.Addr{one}}
}

func random() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// measureUnder measures a stream under an effect. It also returns the number of affected packets.
func measureUnder(t *testing.T, s netspace.Stream, e Effect) (trace netspace.Trace, hits uint64) {
	t.Helper()
	f, err := Disturb(siteOf(s), e)
	check(t, err)
	s.Queue = f
	trace = netspace.Measure(t.Context(), []netspace.Stream{s})[0]
	check(t, trace.Err)
	hits, err = f.Hits()
	check(t, err)
	check(t, f.Close())
	return trace, hits
}

func TestDelayOnRealPackets(t *testing.T) {
	s := newPair(t)
	s.Packets = 200
	trace, hits := measureUnder(t, s, Delay(20*time.Millisecond, 10*time.Millisecond, random()))
	if trace.Fastest() < 10*time.Millisecond || trace.Missing() > 0 || trace.Overtaken() > 20 || hits != 200 {
		t.Errorf("fastest %v, %d missing, %d overtaken, %d hits", trace.Fastest(), trace.Missing(), trace.Overtaken(), hits)
	}
}

func TestTheKernelPassesOnlyPacketsWithTheContent(t *testing.T) {
	s := newPair(t)
	third := []byte{0, 0, 0, 0, 0, 0, 0, 3, 3*31 + 8} // how that probe begins
	trace, hits := measureUnder(t, s, Effect{Only: third, Decide: func(at time.Time, _ []byte) Fate {
		return Fate{Due: at, Drop: true}
	}})
	if hits == uint64(s.Packets) {
		need.Machine(t, errors.New("the kernel lacks CONFIG_NETFILTER_XT_MATCH_STRING"))
	}
	if trace.Missing() != 1 || hits != 1 {
		t.Errorf("%d packets are missing, and %d were queued; want 1", trace.Missing(), hits)
	}
}

func TestEffectsOnRealPackets(t *testing.T) {
	s := newPair(t)
	s.Packets, s.Twice = 1000, true
	twice, _ := measureUnder(t, s, Duplicate(0.3, random()))
	if n := twice.Copies(); n < 200 || n > 400 || twice.Missing() > 0 || twice.Strange > 0 {
		t.Errorf("duplicate: %d copies, want about 300; %d missing, %d changed", n, twice.Missing(), twice.Strange)
	}
	swapped, _ := measureUnder(t, s, Reorder(0.3, 50*time.Millisecond, random()))
	if n := swapped.Overtaken(); n < 100 || swapped.Missing() > 0 {
		t.Errorf("reorder: %d overtaken, want up to 300; %d missing", n, swapped.Missing())
	}
	stale, _ := measureUnder(t, s, Corrupt(0.3, false, random()))
	if n := stale.Missing(); n < 200 || n > 400 || stale.Strange > 0 {
		t.Errorf("corrupt, checksum stale: %d missing, want about 300; %d changed", n, stale.Strange)
	}
	mended, _ := measureUnder(t, s, Corrupt(0.3, true, random()))
	if n := mended.Strange; n < 200 || n > 400 || mended.Missing() != n {
		t.Errorf("corrupt, checksum mended: %d changed, want about 300; %d missing", n, mended.Missing())
	}
	const rate = 1e6 // bytes a second
	limited, _ := measureUnder(t, s, Bandwidth(rate, time.Second))
	if at, shortest := limited.Arrivals[len(limited.Arrivals)-1].At, time.Duration(1000*(64+28)/rate*float64(time.Second)); at < shortest || limited.Missing() > 0 {
		t.Errorf("bandwidth: done after %v, want at least %v; %d missing", at, shortest, limited.Missing())
	}
}

// The queue stalls after its first packet, for longer than a stream waits for the next one. Then it
// delays the others.
func TestAStalledQueueLosesNoProbes(t *testing.T) {
	s := newPair(t)
	seen := 0
	trace, _ := measureUnder(t, s, Effect{Decide: func(at time.Time, _ []byte) Fate {
		if seen++; seen == 1 {
			return Fate{Due: at}
		}
		if seen == 2 {
			time.Sleep(500 * time.Millisecond)
		}
		return Fate{Due: time.Now().Add(50 * time.Millisecond)}
	}})
	if trace.Missing() > 0 {
		t.Errorf("%d of %d packets are missing", trace.Missing(), trace.Sent)
	}
}

func TestLose(t *testing.T) {
	s := newPair(t)
	s.Packets = 1000
	f, err := Lose(siteOf(s), 0.3)
	check(t, err)
	trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]
	hits, err := f.Hits()
	check(t, err)
	if missing := trace.Missing(); uint64(missing) != hits || missing < 200 || missing > 400 {
		t.Errorf("%d of 1000 missing, %d dropped, want about 300", missing, hits)
	}
	check(t, f.Close())
	if trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]; trace.Missing() > 0 || trace.Err != nil {
		t.Errorf("after close: %d missing, error %v", trace.Missing(), trace.Err)
	}
}

func TestCloseDeliversDelayedPackets(t *testing.T) {
	s := newPair(t)
	s.Packets = 500
	f, err := Disturb(siteOf(s), Delay(time.Hour, 0, nil))
	check(t, err)
	traces := make(chan netspace.Trace)
	go func() { traces <- netspace.Measure(t.Context(), []netspace.Stream{s})[0] }()
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		if hits, err := f.Hits(); err != nil || hits == 500 || time.Now().After(deadline) {
			check(t, err)
			break
		}
	}
	check(t, f.Close())
	// with several CPUs, a few may be reordered
	if trace := <-traces; trace.Missing() > 0 || trace.Overtaken() > 50 {
		t.Errorf("%d delayed packets are missing, %d overtaken", trace.Missing(), trace.Overtaken())
	}
}

func TestFilterIgnoresOtherSenders(t *testing.T) {
	s := newPair(t)
	site := siteOf(s)
	site.Senders = []netip.Addr{netip.MustParseAddr("198.18.0.99")}
	f, err := Lose(site, 1)
	check(t, err)
	if trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]; trace.Missing() > 0 {
		t.Errorf("%d missing", trace.Missing())
	}
	if names, err := Tables(s.To, "rifttest"); err != nil || !slices.Equal(names, []string{"rifttest-1"}) {
		t.Errorf("tables %v, error %v", names, err)
	}
	if _, err := Lose(site, 1); err == nil {
		t.Error("a used table name was accepted")
	}
	check(t, f.Close())
	if names, err := Tables(s.To, ""); err != nil || len(names) > 0 {
		t.Errorf("tables are left: %v, error %v", names, err)
	}
	site.Senders = []netip.Addr{netip.MustParseAddr("fd00::1")}
	if _, err := Lose(site, 1); err == nil || !strings.Contains(err.Error(), "fd00::1: only IPv4 can be disturbed") {
		t.Errorf("IPv6: %v", err)
	}
	site.NetNS = netspace.Path("there-is-none")
	if _, err := Disturb(site, Delay(0, 0, nil)); err == nil {
		t.Error("a missing namespace was accepted")
	}
}

// If the program ends, the kernel closes its sockets, and the filter ends.
func TestFilterEndsWithItsOwner(t *testing.T) {
	s := newPair(t)
	f, err := Disturb(siteOf(s), Delay(time.Hour, 0, nil))
	check(t, err)
	check(t, f.queue.conn.Close())
	<-f.queue.done
	if trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]; trace.Missing() > 0 {
		t.Errorf("without a listener at the queue, %d packets are missing", trace.Missing())
	}
	check(t, f.conn.CloseLasting())
	if names, err := Tables(s.To, ""); err != nil || len(names) > 0 {
		t.Errorf("tables are left: %v, error %v", names, err)
	}
}

// Two filters at the same host work together. If one is closed, the packets of the other are not
// lost.
func TestOverlappingFilters(t *testing.T) {
	s := newPair(t)
	second := siteOf(s)
	second.Table, second.Queue = "rifttest-2", 2
	first, err := Disturb(siteOf(s), Delay(20*time.Millisecond, 0, nil))
	check(t, err)
	later, err := Disturb(second, Delay(30*time.Millisecond, 0, nil))
	check(t, err)
	if trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]; trace.Fastest() < 50*time.Millisecond || trace.Missing() > 0 {
		t.Errorf("fastest %v with delays of 20 ms and 30 ms, %d missing", trace.Fastest(), trace.Missing())
	}
	check(t, first.Close())
	if trace := netspace.Measure(t.Context(), []netspace.Stream{s})[0]; trace.Fastest() < 30*time.Millisecond || trace.Missing() > 0 {
		t.Errorf("fastest %v with a delay of 30 ms, %d missing", trace.Fastest(), trace.Missing())
	}
	check(t, later.Close())
}

func BenchmarkDelay(b *testing.B) {
	benchmark(b, func(s Site) (*Filter, error) { return Disturb(s, Delay(time.Millisecond, 0, nil)) })
}

func BenchmarkLose(b *testing.B) {
	benchmark(b, func(s Site) (*Filter, error) { return Lose(s, 0.5) })
}

// benchmark measures how long it takes to create and to close a filter.
func benchmark(b *testing.B, make func(Site) (*Filter, error)) {
	s := siteOf(newPair(b))
	var apply, heal time.Duration
	for b.Loop() {
		start := time.Now()
		f, err := make(s)
		check(b, err)
		applied := time.Now()
		check(b, f.Close())
		apply, heal = apply+applied.Sub(start), heal+time.Since(applied)
	}
	b.ReportMetric(float64(apply.Microseconds())/float64(b.N), "apply-µs")
	b.ReportMetric(float64(heal.Microseconds())/float64(b.N), "heal-µs")
}
