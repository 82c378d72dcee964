package part

import "testing"

func TestSet(t *testing.T) {
	for given, want := range map[string]string{
		"3/100": "3/100", "0/4": "4/4", "1/1": "1/1",
		"": "", "3": "", "5/4": "", "-1/4": "", "0/0": "", "1/2/3": "", "1/100001": "",
	} {
		var p Part
		if err := p.Set(given); p.String() != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v, want %q", given, p, err, want)
		}
	}
}

func TestEachRunIsInOnePart(t *testing.T) {
	for count := range 6 {
		for total := range 14 {
			seen := make(map[int]bool)
			for index := min(1, count); index <= count; index++ {
				p := Part{index, count}
				for n := range p.Share(total) {
					number := p.Number(n)
					if seen[number] || number > total || !p.Has(number) || count > 1 && p.Has(number+1) {
						t.Errorf("part %q of %d runs is wrong about run %d", p, total, number)
					}
					seen[number] = true
				}
			}
			if len(seen) != total {
				t.Errorf("%d parts have %d of %d runs", count, len(seen), total)
			}
		}
	}
}
