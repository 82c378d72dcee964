package web

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports"
	"rift/reports/store"
)

// get requests a page, and returns its status and text.
func get(t testing.TB, client *http.Client, address string, set ...func(*http.Request)) (int, string) {
	t.Helper()
	return ask(t, client, http.MethodGet, address, nil, set...)
}

func ask(t testing.TB, client *http.Client, method, address string, form url.Values, set ...func(*http.Request)) (int, string) {
	t.Helper()
	r, err := http.NewRequest(method, address, strings.NewReader(form.Encode()))
	must(t, err)
	if form != nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for _, s := range set {
		s(r)
	}
	answer, err := client.Do(r)
	must(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(t, err)
	return answer.StatusCode, string(text)
}

func header(name, value string) func(*http.Request) {
	return func(r *http.Request) {
		if r.Header.Set(name, value); name == "Host" {
			r.Host = value
		}
	}
}

func TestTheIndexSaysFirstWhatFailedLastNight(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir)
	_, page := get(t, http.DefaultClient, serve(t, dir, "").URL)
	page = strings.NewReplacer("<span>", "", "</span>", "").Replace(page) // of a command's words
	for _, want := range []string{
		"2 of 4 runs failed; 1 new finding", "set-full (lost)", "Element 4711 was acknowledged by n3",
		"rift run --workload set-full --system node --time 1m0s --seed 1", "All 56 runs",
		"known since " + when(lastNight.AddDate(0, 0, -10))[:len("Mon 7 Dec")], // later years show the year
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the index lacks %q", want)
		}
	}
	if strings.Index(page, "set-full (lost)") > strings.Index(page, "linearizable (nonlinearizable)") {
		t.Error("what is new stands below what was known")
	}
}

// The reason of a run's verdict describes only one of its failures.
func TestAFindingShowsItsOwnViolation(t *testing.T) {
	f := failure{Best: store.Run{Summary: store.Summary{Reason: "A watch missed an event."}}}
	f.Example.Story = []string{"A notification came early."}
	var page strings.Builder
	must(t, pages().ExecuteTemplate(&page, "failure", f))
	if got := page.String(); !strings.Contains(got, "came early") || strings.Contains(got, "missed an event") {
		t.Errorf("got %s", got)
	}
}

func TestFindingsKeepSystemsApartAndLeaveOutReplays(t *testing.T) {
	run := func(dir, name, system string) store.Run {
		return store.Run{Dir: dir, State: store.Judged, Summary: store.Summary{
			Name: name, System: system, Verdict: checker.Invalid, Started: time.Unix(1e9, 0), Faults: []store.FaultKind{{Kind: "power"}},
			Violations: []history.Violation{{Checker: "set", Anomaly: "lost"}},
		}}
	}
	n, late, _ := query{}.failures([]store.Run{
		run("a", "set", "kv"), run("b", "durability", "kv"), run("c", "set", "node"), run("d", store.ReplayName, "kv"), run("e", store.ShrunkName, "kv"),
	})
	if n.Invalid != 3 || len(late) != 2 || late[0].Runs != 2 || late[0].Best.System != "kv" || late[1].Runs != 1 {
		t.Errorf("%d runs have failed, with the findings %+v", n.Invalid, late)
	}
}

func TestRunsAreFilteredAndSorted(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir)
	runs, err := store.Open(dir).Runs()
	must(t, err)
	for asked, want := range map[string]int{
		"": 56, "verdict=invalid": 4, "verdict=invalid&days=1": 2, "workload=register": 28, "q=4711": 1, "q=partition+PROVES": 2, "q=nothing+like+it": 0,
		"broke=set-full+(lost)": 1, "pinned=1": 0, "system=node&name=nightly-set-full": 14, "days=x&page=-3&sort=evil": 56,
	} {
		v, err := url.ParseQuery(asked)
		must(t, err)
		if got := readQuery(v).choose(runs); len(got) != want {
			t.Errorf("%q finds %d runs, want %d", asked, len(got), want)
		}
	}
	slowest := readQuery(url.Values{"sort": {"-p99"}}).choose(runs)
	if slowest[0].P99 < slowest[1].P99 || slowest[0].P99 <= slowest[55].P99 {
		t.Errorf("sorted by p99, the first has %s, the last %s", slowest[0].P99, slowest[55].P99)
	}
	q := readQuery(url.Values{"verdict": {"invalid"}, "q": {"a&b"}, "page": {"2"}})
	back, err := url.Parse(q.Address())
	must(t, err)
	if got := readQuery(back.Query()); got != q {
		t.Errorf("the address %s is read as %+v, want %+v", q.Address(), got, q)
	}
}

func TestOnlyThisMachineIsAnsweredWithoutAToken(t *testing.T) {
	s := serve(t, t.TempDir(), "")
	for host, want := range map[string]int{
		"localhost:7070": 200, "127.0.0.1": 200, "[::1]:7070": 200, "127.9.9.9:1": 200,
		"evil.example": 403, "localhost.evil.example:7070": 403, "192.0.2.1:7070": 403, "127.0.0.1.evil.example": 403,
	} {
		if got, _ := get(t, http.DefaultClient, s.URL, header("Host", host)); got != want {
			t.Errorf("a request to %s is answered with %d, want %d", host, got, want)
		}
	}
}

func TestATokenIsAskedForOnce(t *testing.T) {
	const token = "correct-horse-battery"
	dir := t.TempDir()
	fill(t, dir)
	s := serve(t, dir, token)
	jar, err := cookiejar.New(nil)
	must(t, err)
	client := &http.Client{Jar: jar}
	for _, address := range []string{"/", "/?token=", "/?token=correct-horse-batterz", "/assets/web.css", "/trends?token=x"} {
		if status, page := get(t, client, s.URL+address); status != http.StatusUnauthorized || strings.Contains(page, "4711") {
			t.Errorf("%s is answered with %d", address, status)
		}
	}
	var last string
	client.CheckRedirect = func(r *http.Request, _ []*http.Request) error { last = r.URL.RequestURI(); return nil }
	if status, _ := get(t, client, s.URL+"/trends?name=x&token="+token); status != http.StatusOK || last != "/trends?name=x" {
		t.Errorf("the right token is answered with %d, and leads to %s", status, last)
	}
	if status, _ := get(t, client, s.URL+"/"); status != http.StatusOK {
		t.Errorf("later, the index is answered with %d", status)
	}
	for _, cookie := range jar.Cookies(mustParse(t, s.URL)) {
		if strings.Contains(cookie.Value, token) {
			t.Error("the cookie tells the token")
		}
	}
	if status, _ := ask(t, http.DefaultClient, http.MethodPost, s.URL+"/delete?token="+token, url.Values{}); status != http.StatusUnauthorized {
		t.Errorf("a change with a token in its address is answered with %d", status)
	}
}

func mustParse(t testing.TB, address string) *url.URL {
	t.Helper()
	u, err := url.Parse(address)
	must(t, err)
	return u
}

func TestOtherSitesChangeNothing(t *testing.T) {
	dir := t.TempDir()
	run := fill(t, dir)
	s := serve(t, dir, "")
	form := url.Values{"run": {run}}
	for name, set := range map[string]func(*http.Request){
		"another site's page": header("Sec-Fetch-Site", "cross-site"), "another port's": header("Sec-Fetch-Site", "same-site"),
		"an old browser's": header("Origin", "http://evil.example"), "a report's": header("Origin", "null"),
	} {
		for _, path := range []string{"/delete", "/pin", "/unpin"} {
			if status, _ := ask(t, http.DefaultClient, http.MethodPost, s.URL+path, form, set); status != http.StatusForbidden {
				t.Errorf("%s on %s is answered with %d", name, path, status)
			}
		}
	}
	if status, _ := get(t, http.DefaultClient, s.URL+"/delete?"+form.Encode()); status != http.StatusOK {
		t.Errorf("the question whether to delete is answered with %d", status)
	}
	if _, err := store.Open(dir).Run(run); err != nil {
		t.Errorf("the run was deleted: %v", err)
	}
}

func TestNoFileOutsideOfARunIsServed(t *testing.T) {
	outside := t.TempDir()
	must(t, os.WriteFile(filepath.Join(outside, "secret"), []byte("the secret"), 0o644))
	dir := filepath.Join(outside, "store")
	run := fill(t, dir)
	path := filepath.Join(dir, run)
	must(t, os.Symlink(filepath.Join(outside, "secret"), filepath.Join(path, "link")))
	must(t, os.Symlink(outside, filepath.Join(path, "folder")))
	s := serve(t, dir, "")
	files := s.URL + runPath(run) + "/files/"
	if status, text := get(t, http.DefaultClient, files+history.TestFile); status != http.StatusOK || !strings.Contains(text, "nightly-set-full") {
		t.Errorf("test.json is answered with %d", status)
	}
	for _, address := range []string{
		files + "link", files + "folder/secret", files + "..%2f..%2f..%2fsecret", files + "%2e%2e/%2e%2e/%2e%2e/secret", files + "", files + "nodes",
		s.URL + "/runs/..%2f/..%2fsecret", s.URL + "/runs/%2e%2e/secret/files/x", s.URL + "/runs/nightly-set-full/..%2f..%2f../files/secret",
	} {
		if status, text := get(t, http.DefaultClient, address); status == http.StatusOK || strings.Contains(text, "the secret") {
			t.Errorf("%s is answered with %d", address, status)
		}
	}
}

func TestAThinnedRunSaysSo(t *testing.T) {
	dir := t.TempDir()
	run := fill(t, dir)
	must(t, history.Thin(filepath.Join(dir, run), "to save room"))
	_, page := get(t, http.DefaultClient, serve(t, dir, "").URL+runPath(run)+"/report")
	if !strings.Contains(page, "removed to save space") || strings.Contains(page, "rift check") || strings.Contains(page, "Open the report") {
		t.Errorf("the report of a thinned run leads to\n%s", page)
	}
}

func TestChangesLeadBackToThisServerOnly(t *testing.T) {
	for asked, want := range map[string]string{
		"/?verdict=invalid": "/?verdict=invalid", "//evil.example": "/", "https://evil.example": "/", `/\evil.example`: "/", "": "/", "/\t/evil.example": "/",
	} {
		r := httptest.NewRequest(http.MethodPost, "/pin", strings.NewReader(url.Values{"back": {asked}}.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		w := httptest.NewRecorder()
		back(w, r)
		if got := w.Header().Get("Location"); got != want {
			t.Errorf("back to %q leads to %q, want %q", asked, got, want)
		}
	}
}

func TestARunThatGoesOnIsFollowed(t *testing.T) {
	dir := t.TempDir()
	run := begin(t, dir)
	run.work(3, 20)
	watched := &Server{Store: store.Open(dir), Early: judgeRegister}
	watched.live.start(t.Context(), watched)
	look := func() livePage {
		t.Helper()
		r, err := watched.Store.Run(run.dir)
		must(t, err)
		return watched.live.look(r)
	}
	p := look()
	if p.Phase != history.MainPhase || p.Leader != "n2" || len(p.Faults) != 1 || p.Faults[0].Whom != "n3" || p.OK != run.index/2 || p.P99 < 2*time.Millisecond || p.Rate < 6 {
		t.Errorf("the run is shown as %+v", p)
	}
	if band := p.Rates.Bars[0]; band.Class != "fault" || band.X != 150 || band.X+band.W != 190 || band.Text != "kill n3" {
		t.Errorf("the fault that is on since second 15 is drawn, at the end of second 19, as %+v", band)
	}
	watched.Wait()
	if p = look(); p.Early.Judged != run.index || p.Early.Result.Verdict != checker.Valid {
		t.Errorf("after %d events of a healthy run, the fast checkers say %+v", run.index, p.Early)
	}
	run.call("read", "1", 21*time.Second, time.Millisecond, "null", "3") // it was never written
	run.add(history.EvidenceFile, history.Evidence{Fault: 1, Kind: "kill", Step: history.StepHeal, Time: 21 * time.Second, Proven: true})
	// the next look need not wait
	watched.live.follow(store.Run{Dir: run.dir}).checked.next = time.Time{}
	look()
	watched.Wait()
	if p = look(); p.Early.Result.Verdict != checker.Invalid || len(p.Faults) != 0 {
		t.Errorf("after a read of what was never written, the fast checkers say %+v, and faults on are %v", p.Early, p.Faults)
	}
}

func TestTrendsTellWhatGotWorse(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir)
	_, page := get(t, http.DefaultClient, serve(t, dir, "").URL+"/trends")
	for _, want := range []string{
		"14 nights.", "<span>3 Dec</span><span>16 Dec</span>", "1 of 2 failed", "▲ worse", "set-full under kill: ", `class="heat-1"`, "of which 1 failed",
		"nightly-set-full</a> failed in 1 of 1 run, after 13 nights without a failure.",
		"nightly-register</a> failed in 1 of 2 runs, after 4 nights without a failure.",
		"nightly-list-append</a> had higher p99 latency: ",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the trends lack %q", want)
		}
	}
	if strings.Index(page, `id="worse"`) > strings.Index(page, `id="map"`) {
		t.Error("what became worse does not stand first")
	}
}

// TestWhatCountsAsWorse has the verdicts of two nights, of which the last may have planted bugs.
func TestWhatCountsAsWorse(t *testing.T) {
	const valid, unknown, invalid = checker.Valid, checker.Unknown, checker.Invalid
	for _, c := range []struct {
		before, last checker.Verdict
		bugs         []string
		other        bool // whether another promise was broken in the last night
		want         string
	}{
		{before: valid, last: invalid, want: "failed in 1 of 1 run, after 1 night without a failure"},
		{before: valid, last: invalid, bugs: []string{"stale-read"}},
		{before: invalid, last: invalid},
		{before: invalid, last: invalid, other: true, want: "had a new violation: set-full (lost)"},
		{before: valid, last: unknown, want: "was inconclusive in 1 run, after 1 valid the night before"},
		{before: unknown, last: unknown},
		{before: invalid, last: valid},
	} {
		runs := []store.Run{{State: store.Judged}, {State: store.Judged}}
		nights := []time.Time{evening(lastNight.AddDate(0, 0, -1)), evening(lastNight)}
		for i, v := range []checker.Verdict{c.before, c.last} {
			runs[i].Started, runs[i].Verdict = nights[i].Add(time.Hour), v
			if v == invalid {
				runs[i].Violations = []history.Violation{stale}
			}
		}
		if runs[1].Bugs = c.bugs; c.other {
			runs[1].Violations = []history.Violation{lost}
		}
		got := ""
		if all := whatIsWorse([]trend{newTrend(query{Name: "x", Sort: newest}, runs, nights)}); len(all) > 0 {
			got = all[0].Text
		}
		if got != c.want {
			t.Errorf("%v, then %v: %q, want %q", c.before, c.last, got, c.want)
		}
	}
}

// countedLink matches a link to a list of runs, and how many it says that there are.
var countedLink = regexp.MustCompile(`<a href="([^"]*#runs)" (?:title|aria-label)="(?:[^":]*: )?([\d,]+) runs?\b`)

// TestCountsAgree follows each link that says a number of runs, and counts the runs that are listed
// there.
func TestCountsAgree(t *testing.T) {
	dir := t.TempDir()
	run := fill(t, dir)
	begin(t, dir)
	killed := history.Test{Name: "killed", System: "node", Workload: "set", Seed: 8, Started: lastNight.Add(-time.Minute)}
	path, err := history.Create(dir, killed)
	must(t, err)
	must(t, history.WriteJSON(filepath.Join(path, history.TestFile), killed))
	name, _, _ := strings.Cut(run, "/")
	must(t, history.WriteJSON(filepath.Join(dir, name, reports.SoakFile), reports.Soak{Version: reports.SoakVersion, Counts: reports.SoakCounts{Valid: 99}}))
	s := serve(t, dir, "")
	for _, address := range []string{"/", "/?system=node&verdict=invalid", "/?workload=register", "/trends", "/trends?workload=register", "/soaks"} {
		_, page := get(t, http.DefaultClient, s.URL+address)
		links := countedLink.FindAllStringSubmatch(page, -1)
		if len(links) == 0 {
			t.Errorf("%s counts no runs", address)
		}
		if !strings.Contains(page, ">1 running<") {
			t.Errorf("%s does not say that a run goes on", address)
		}
		for _, link := range links {
			_, list := get(t, http.DefaultClient, s.URL+html.UnescapeString(link[1]))
			if !regexp.MustCompile(`<h2>` + link[2] + ` runs? `).MatchString(list) {
				t.Errorf("%s says %s, and %s lists others: %s", address, link[0], link[1], regexp.MustCompile(`<h2>[^<]*runs?`).FindString(list))
			}
		}
	}
}

func TestSoaksAreShownWithTheirRuns(t *testing.T) {
	dir := t.TempDir()
	run := fill(t, dir)
	name, folder, _ := strings.Cut(run, "/")
	soak := reports.Soak{
		Version: reports.SoakVersion, Name: "elsewhere", State: reports.SoakDone, Verdict: checker.Invalid, Reason: "1 of 14 runs violated a guarantee.",
		Counts: reports.SoakCounts{Valid: 13, Invalid: 1}, Failures: []reports.SoakGroup{{What: "set-full (lost)", Reason: "Element 4711 is lost.", Runs: []int{14}}},
	}
	must(t, history.WriteJSON(filepath.Join(dir, name, reports.SoakFile), soak))
	must(t, os.WriteFile(filepath.Join(dir, name, soakSummary), []byte(brand+"the summary"), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, name, "other.html"), []byte("another file"), 0o644))
	s := serve(t, dir, "")
	_, page := get(t, http.DefaultClient, s.URL+"/soaks")
	for _, want := range []string{"1 of 14 runs violated a guarantee.", "Element 4711 is lost.", `href="/soaks/nightly-set-full/soak.html"`, "13 valid"} {
		if !strings.Contains(page, want) {
			t.Errorf("the soaks lack %q", want)
		}
	}
	for address, want := range map[string]string{
		"soak.html": `<a href="/soaks">← all soaks</a>the summary`, folder + "/report.html": "the script ran", "other.html": "no such page", "../../secret": "Page not found",
	} {
		if _, text := get(t, http.DefaultClient, s.URL+"/soaks/"+name+"/"+address); !strings.Contains(text, want) {
			t.Errorf("%s of a soak gives %q, want %q", address, text, want)
		}
	}
}

func TestTwoSoaksAreCompared(t *testing.T) {
	dir := t.TempDir()
	lost := reports.SoakRun{Number: 1, Outcome: reports.OutcomeInvalid, Alike: "set (lost)", Faults: []string{"power"}}
	for name, runs := range map[string][]reports.SoakRun{"store/a": nil, "store/b": {lost}, "outside": nil} {
		must(t, os.MkdirAll(filepath.Join(dir, name), 0o755))
		must(t, history.WriteJSON(filepath.Join(dir, name, reports.SoakFile), reports.Soak{Version: reports.SoakVersion, Runs: runs}))
	}
	s := serve(t, filepath.Join(dir, "store"), "")
	for address, want := range map[string]string{
		"/soaks":                              `action="/compare-soaks"`,
		"/compare-soaks?old=a&new=b":          "with power failures: was untested, now violated",
		"/compare-soaks?old=a":                "Soak not found",
		"/compare-soaks?old=a&new=../outside": "Soak not found",
	} {
		if _, page := get(t, http.DefaultClient, s.URL+address); !strings.Contains(page, want) {
			t.Errorf("%s lacks %q", address, want)
		}
	}
}
