package testlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for _, c := range []struct {
		name, output, junit string
		want                string // each test with its outcome, and the output of those that are blamed
	}{
		{name: "TAP with plain output", output: "1..2\nnot ok 1 - a\n# wrong\ndenied\nnot ok 2 - b\n", want: `a:2 b:2 ["# wrong"] ["denied"]`},
		{name: "unknown", output: "ok\nFAIL: something\nnot ok 1\n--- FAIL: TestA (0.00s)\n"},
		{
			name: "go",
			output: "^=== RUN   TestA\n^=== PAUSE TestA\n^=== RUN   TestB\n^=== RUN   TestB/x\n    b_test.go:3: wrong\n^--- FAIL: TestB/x (0.00s)\n" +
				"^=== NAME  TestB\n^--- FAIL: TestB (0.00s)\n^=== RUN   TestC\n^--- SKIP: TestC (0.00s)\n^=== CONT  TestA\n--- FAIL: TestFake (0.00s)\n^--- PASS: TestA (0.00s)\n^FAIL\n",
			want: `TestA:1 TestB:1 TestB/x:2 TestC:3 ["    b_test.go:3: wrong"]`,
		},
		{
			name:   "go, failing once in two",
			output: "^=== RUN   TestA\nwrong\n^--- FAIL: TestA (0.00s)\n^=== RUN   TestA\n^--- PASS: TestA (0.00s)\n^FAIL\n",
			want:   `TestA:2 ["wrong"]`,
		},
		{
			name:   "go, with a panic in another goroutine",
			output: "^=== RUN   TestA\n^=== PAUSE TestA\n^=== RUN   TestB\npanic: oops\n",
			want:   `TestA:3 TestB:0 ["panic: oops"]`,
		},
		{
			name: "rust",
			output: "running 4 tests\ntest a ... ok\ntest b::c - should panic ... FAILED\ntest d ... ignored\ntest e ... noise\nok\n\nfailures:\n\n" +
				"---- b::c stdout ----\nwrong\nfailures:\n    b::c\ntest result: FAILED\n",
			want: `a:1 b::c:2 d:3 e:1 ["wrong"]`,
		},
		{
			name:   "tap",
			output: "TAP version 13\n# Subtest: b\n    not ok 1 - inner\nnot ok 1 - b\n  error: wrong\nok 2\nnot ok 3 - c # TODO later\n1..3\n",
			want:   `b:2 test 2:1 c:3 ["    not ok 1 - inner" "  error: wrong"]`,
		},
		{
			name: "the reporter of Node.js",
			output: "✔ a (1.2ms)\n▶ b\n  ✔ fine (0.1ms)\n  ✖ inner (0.3ms)\n✖ b (2ms)\n﹣ c (0.1ms) # SKIP\nℹ tests 4\n\n" +
				"✖ failing tests:\n\ntest at a.js:3:1\n✖ inner (0.3ms)\n  Error: wrong\n",
			want: `a:1 b:1 b › fine:1 b › inner:2 c:3 ["test at a.js:3:1" "  Error: wrong"]`,
		},
		{
			name:   "a suite of Node.js in TAP",
			output: "TAP version 13\n# Subtest: s\n    # Subtest: a\n    ok 1 - a\n    # Subtest: b\n    not ok 2 - b\n      error: wrong\n    1..2\nnot ok 1 - s\n1..1\n",
			want:   `s:1 s › a:1 s › b:2 ["  error: wrong"]`,
		},
		{
			name:   "the go command",
			output: "ok  \tm/a\t0.1s\n--- FAIL: TestB (0.00s)\n    --- FAIL: TestB/x (0.00s)\n\x0f  wrong\x0e\nFAIL\nFAIL\tm/b\t0.1s\nFAIL\nmake: *** [test] Error 1\n",
			want:   `m/a:1 TestB in m/b:1 TestB/x in m/b:2 m/b:1 ["  wrong"]`,
		},
		{
			name: "the go command, in JSON",
			output: `{"Time":"","Action":"output","Package":"m","Output":"=== RUN   TestA\nwrong\n--- FAIL: TestA (0.00s)\nFAIL\n"}` + "\n" +
				`{"Time":"","Action":"output","Package":"m","Output":"FAIL\tm\t0.1s\n"}`,
			want: `TestA in m:2 ["wrong"]`,
		},
		{
			name: "CTest",
			output: "Test project /b\n    Start 1: a\n1/3 Test #1: a ......   Passed    0.00 sec\n2/3 Test #2: b c ....***Exception: SegFault  0.00 sec\n" +
				"3/3 Test #3: d ......***Not Run (Disabled)   0.00 sec\n50% tests passed, 1 tests failed out of 2\n",
			want: `a:1 b c:2 d:3 ["Exception: SegFault"]`,
		},
		{
			name:   "two runners, with colours",
			output: "running 1 test\r\ntest a ... \x1b[32mok\x1b(B\x1b[m\r\ntest result: ok\n\x1b[31mFAIL\x1b[0m: test_b (m.C.test_b)\nwrong\nRan 1 test in 0.1s\n",
			want:   `a:1 m.C.test_b:2 ["wrong"]`,
		},
		{
			name: "pytest twice", output: "FAILED t/a.py::C::test_a[x/y] - wrong\n=== 1 failed, 2 passed in 0.1s ===\n1 passed in 0.2s\n",
			junit: `<testsuites><testsuite name="pytest"><testcase classname="m" name="b"/></testsuite></testsuites>`,
			want:  `m.b:1 t.a.C.test_a[x/y]:2 ["wrong"]`,
		},
		{
			name:  "statuses in attributes",
			junit: `<testsuite><testcase name="a" status="disabled"/><testcase name="b" status="run" result="skipped"/><testcase name="c" status="fail"/></testsuite>`,
			want:  `a:3 b:3 c:2 []`,
		},
		{
			name:   "JUnit in the output",
			output: `<?xml version="1.0"?><testsuites><testcase name="a" classname="test"/><testsuite name="b"><testcase name="c" classname="test"><failure message="wrong"/></testcase></testsuite></testsuites>`,
			want:   `a:1 b.c:2 ["wrong"]`,
		},
		{
			name:  "a JUnit report for each class, with a retry",
			junit: `<testsuite name="A"><testcase name="a" classname="A"/></testsuite>` + "\n" + `<testsuite><testcase name="b" classname="B"><flakyFailure message="once"/></testcase></testsuite>`,
			want:  `A.a:1 B.b:2 ["once"]`,
		},
		{
			name:   "unittest",
			output: ".F\nFAIL: test_a (m.C.test_a)\n" + strings.Repeat("-", 70) + "\nwrong\nRan 2 tests in 0.1s\nFAILED (failures=1)\n",
			want:   `m.C.test_a:2 ["wrong"]`,
		},
		{
			name: "pytest", output: "1..1\nok 1\n",
			junit: `<testsuites><testsuite><testcase classname="m" name="a"/><testcase classname="m" name="b[1]"><failure>x &lt; y</failure></testcase>` +
				`<testcase name="c"><skipped/></testcase></testsuite></testsuites>`,
			want: `m.a:1 m.b[1]:2 c:3 ["x < y"]`,
		},
	} {
		var got []string
		log := Parse(nil, strings.ReplaceAll(c.output, "^", "\x16"), []byte(c.junit))
		for _, one := range log.Tests {
			got = append(got, fmt.Sprint(one.Name, ":", one.Outcome))
		}
		for _, one := range log.Blamed(min(1, log.Len()), false) {
			got = append(got, fmt.Sprintf("%q", one.Output))
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s: got %s, want %s", c.name, text, c.want)
		}
	}
}

func TestAFailedTestExplainsOnlyAnOrderlyExit(t *testing.T) {
	const goFails = "^=== RUN   TestA\n^--- FAIL: TestA (0.00s)\n"
	for _, c := range []struct {
		output string
		code   int
		want   []string
	}{
		{"1..2\nnot ok 1 - a\nok 2 - b\n", 1, []string{"a"}},
		{"1..2\nnot ok 1 - a\nok 2 - b\n", 139, []string{"a", ""}},
		{"1..2\nnot ok 1 - a\n", 1, []string{"a", ""}},
		{"1..2\nnot ok 1 - a\nBail out!\n", 1, []string{"a"}},
		{goFails + "panic: oops\n", 2, []string{"TestA"}},
		{goFails + "^=== RUN   TestB\npanic: oops\n", 2, []string{"TestA", "TestB"}},
		{"running 2 tests\ntest a ... FAILED\n", 1, []string{"a", ""}},
	} {
		var got []string
		for _, test := range Parse(nil, strings.ReplaceAll(c.output, "^", "\x16"), nil).Blamed(c.code, false) {
			got = append(got, test.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q with code %d: blames %q, want %q", c.output, c.code, got, c.want)
		}
	}
}

func TestCachedResultsAreRecognized(t *testing.T) {
	for output, want := range map[string]bool{
		"ok  \tdemo\t(cached)\n": true, "✓  demo (cached)\n": true, "//a:b   (cached) PASSED in 0.1s\n": true, "> Task :app:test UP-TO-DATE\n": true,
		"ok  \tdemo\t0.01s\n": false, "ok 1 - reads (cached)\n": false, "> Task :compileJava UP-TO-DATE\n": false,
	} {
		if got := Parse(nil, output, nil).Cached; got != want {
			t.Errorf("%q: cached is %t", output, got)
		}
	}
}

func TestReportsLeavesOutTheDataOfTests(t *testing.T) {
	read := func(name string) ([]byte, error) {
		if strings.Contains(name, "pom") {
			return []byte("<project/>"), nil
		}
		return []byte(`<?xml version="1.0"?><testsuite name="` + name + `"/>`), nil
	}
	got := Reports([]string{"/tmp/fixture.xml", "/tmp/project/a.txt", "/tmp/project/out/a.xml", "/tmp/project/pom.xml", "/work/b.xml"}, "/tmp/project", read)
	if want := "<testsuite name=\"/tmp/project/out/a.xml\"/>\n<testsuite name=\"/work/b.xml\"/>\n"; got != want {
		t.Errorf("got %q", got)
	}
}

func TestNoDamageToAReportHidesItsFailure(t *testing.T) {
	const report = `<?xml version="1.0"?><testsuites><testsuite failures="1"><testcase name="a">text</testcase><testcase name="b"><failure/></testcase></testsuite></testsuites>`
	parse := func(content string) Log {
		return Parse(nil, "", []byte(Reports([]string{"/a.xml"}, "/", func(string) ([]byte, error) { return []byte(content), nil })))
	}
	readable := []string{"\xff\xfe" + strings.Join(strings.Split(report, ""), "\x00") + "\x00"}
	for _, text := range []string{"\x1b[32m", "&#27;[0m", "&#x1B;", "\xf6", "\x00"} {
		readable = append(readable, strings.Replace(report, "text", text, 1))
	}
	for _, content := range readable {
		if log := parse(content); log.Partial || !log.Has("b", Failed) {
			t.Errorf("%q: got %+v", content, log)
		}
	}
	unreadable := []string{`<testsuite tests="0"/>`, strings.Replace(report, "<failure/>", "", 1), strings.Replace(report, "text", "a < b", 1)}
	for n := range len(report) {
		unreadable = append(unreadable, report[:n])
	}
	for _, content := range unreadable {
		if log := parse(content); !log.Partial {
			t.Errorf("%q: got %+v", content, log)
		}
	}
}
