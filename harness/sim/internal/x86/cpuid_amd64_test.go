package x86

import "testing"

func TestAProcessorHasNoMoreThanAnEarlierOne(t *testing.T) {
	const sse3 = 1
	p := NewProcessor(Features{sse3, 0})
	if p.CPUID(1, 0).C != sse3 || p.CPUID(7, 0).B != 0 || p.CPUID(extended+1, 0).C != hasLAHF || p.Enabled() != 3 {
		t.Errorf("got %x with the registers %x", p.Features, p.Enabled())
	}
	if all := NewProcessor(Features{^uint32(0), ^uint32(0)}); all != NewProcessor(Features{}) {
		t.Errorf("a limit has added features: %x", all.Features)
	}
}
