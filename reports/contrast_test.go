package reports

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"rift/harness/need"
	"rift/internal/browsertest"
)

// TestColoursHaveContrast holds the theme against WCAG 2.2, criterion 1.4.3 (AA): 4.5 to 1 for
// text.
func TestColoursHaveContrast(t *testing.T) {
	css, err := Style()
	if err != nil {
		t.Fatal(err)
	}
	themes := [2]map[string]string{{}, {}}
	for _, m := range regexp.MustCompile(`--([\w-]+): light-dark\((#\w{6}), (#\w{6})\)`).FindAllStringSubmatch(string(css), -1) {
		themes[0][m[1]], themes[1][m[1]] = m[2], m[3]
	}
	pairs := "ink/card ink/page ink/sunk quiet/card quiet/page quiet/sunk accent/card card/accent ok/card fail/card info/card valid/card invalid/card unknown/card " +
		"valid/valid-fill invalid/invalid-fill unknown/unknown-fill ink/unknown-fill ink/ok-fill ink/info-fill ink/leader-fill ink/follower-fill ink/candidate-fill ink/down-fill " +
		"invalid/sunk quiet/follower-fill"
	for i, theme := range themes {
		for _, pair := range strings.Fields(pairs) {
			text, ground, _ := strings.Cut(pair, "/")
			if c := contrast(t, theme[text], theme[ground]); c < 4.5 {
				t.Errorf("theme %d: %s on %s has a contrast of %.2f", i, text, ground, c)
			}
		}
	}
}

// TestEverybodyCanReadThePages looks at what a browser makes of the style sheet, in reports of each
// verdict and in the summary of a soak.
func TestEverybodyCanReadThePages(t *testing.T) {
	need.Full(t)
	pages := make(map[string]string)
	for name, s := range small {
		run, rep := s.run()
		pages[name] = draw(t, run, rep)
	}
	pages["soak"] = drawSoak(t, night())
	b := newBrowser(t)
	for name, address := range pages {
		b.Do(t, chromedp.EmulateViewport(1280, 860), chromedp.Navigate(address), unfold)
		for _, scheme := range []string{"dark", "light"} {
			b.Do(t, browsertest.Medium("screen", scheme), settled)
			for _, p := range problemsOf(t, b, "readable.js") {
				t.Errorf("%s, %s: %s", name, scheme, p)
			}
		}
	}
	b.Do(t, chromedp.Navigate(pages["invalid"]), chromedp.Evaluate[chromedp.Void](`{
		document.querySelector(".reason").style.color = "#888"; // on white: 3.5 to 1
		document.querySelector(".badge").textContent = "invalid";
		document.querySelector("#timeline canvas").removeAttribute("aria-label");
	}`))
	if found := problemsOf(t, b, "readable.js"); len(found) != 3 {
		t.Errorf("of 3 things that were broken on purpose, these are found: %q", found)
	}
}

func contrast(t *testing.T, a, b string) float64 {
	x, y := luminance(t, a), luminance(t, b)
	return (max(x, y) + 0.05) / (min(x, y) + 0.05)
}

// luminance is the relative luminance that WCAG defines.
func luminance(t *testing.T, colour string) float64 {
	var rgb [3]int
	if _, err := fmt.Sscanf(colour, "#%02x%02x%02x", &rgb[0], &rgb[1], &rgb[2]); err != nil {
		t.Fatalf("colour %q: %v", colour, err)
	}
	sum := 0.0
	for i, weight := range []float64{0.2126, 0.7152, 0.0722} {
		c := float64(rgb[i]) / 255
		if c <= 0.04045 {
			c /= 12.92
		} else {
			c = math.Pow((c+0.055)/1.055, 2.4)
		}
		sum += weight * c
	}
	return sum
}
