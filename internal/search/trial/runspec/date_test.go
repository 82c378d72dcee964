package runspec

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func day(text string) time.Time {
	var d Date
	if err := d.Set(text); err != nil {
		panic(err)
	}
	return d.Time
}

// certificate returns a certificate in PEM that is valid between two days.
func certificate(t *testing.T, from, until string) string {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotBefore: day(from), NotAfter: day(until)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// storeWith returns the options for a store with some files. The content of kv.yaml is added to a
// system file.
func storeWith(t *testing.T, given map[string]string) Options {
	t.Helper()
	dir, files := t.TempDir(), map[string]string{"kv": "#!/bin/sh\n"}
	maps.Copy(files, given)
	files["kv.yaml"] = "program: ./kv\nredis: {}\n" + files["kv.yaml"]
	for name, content := range files {
		path, tomorrow := filepath.Join(dir, name), time.Now().AddDate(0, 0, 1)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755), os.Chtimes(path, tomorrow, tomorrow)); err != nil {
			t.Fatal(err)
		}
	}
	return Options{System: filepath.Join(dir, "kv.yaml"), Workload: "register", Nodes: 1, Concurrency: "1", Time: 1e9, OpTimeout: 1e9, Engine: history.Native}
}

func TestOnlyTheCertificatesThatAStoreNamesMoveItsDate(t *testing.T) {
	const program, noon = "\x7fELF\x00", "2027-03-01T12:00:00Z"
	brief := certificate(t, "2027-03-01", "2027-03-02")
	named := "run: [ca.pem, n1.pem]"
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"none":                   {nil, DefaultDay},
		"unnamed":                {map[string]string{"ca.pem": brief, "notes.txt": "ca.pem"}, DefaultDay},
		"in an argument":         {map[string]string{"ca.pem": brief, "kv.yaml": named}, noon},
		"through a variable":     {map[string]string{"n1.pem": brief, "kv.yaml": "run: [$NAME.pem]"}, noon},
		"through its directory":  {map[string]string{"keys/a.crt": brief, "kv.yaml": "run: [--dir=keys]"}, noon},
		"through settings":       {map[string]string{"ca.pem": brief, "kv.conf": "ca = ca.pem", "kv": program + "openkv.conffailed"}, noon},
		"in the program":         {map[string]string{"cert.pem": brief, "kv": program + "opencert.pemfailed"}, noon},
		"like the machine's":     {map[string]string{"cert.pem": brief, "kv": program + "open/etc/ssl/cert.pemfailed"}, DefaultDay},
		"embedded":               {map[string]string{"kv": program + strings.TrimSpace(brief) + "more"}, noon},
		"of the client":          {map[string]string{"ca.pem": brief, "kv.yaml": "tls: {ca: ca.pem}"}, noon},
		"a bundle":               {map[string]string{"ca.pem": strings.Repeat(brief, 9), "kv.yaml": named}, DefaultDay},
		"valid for long":         {map[string]string{"ca.pem": certificate(t, "2027-03-01", "2127-03-01"), "kv.yaml": named}, DefaultDay},
		"valid for a year":       {map[string]string{"ca.pem": certificate(t, "2027-03-01", "2028-03-31"), "kv.yaml": named}, "2028-01-01"},
		"issued later":           {map[string]string{"ca.pem": certificate(t, "2040-01-01", "2050-01-01"), "kv.yaml": named}, "2040-03-31"},
		"two that overlap":       {map[string]string{"ca.pem": certificate(t, "2027-03-01", "2127-03-01"), "n1.pem": certificate(t, "2026-01-01", "2027-03-02"), "kv.yaml": named}, noon},
		"an old and a new one":   {map[string]string{"ca.pem": certificate(t, "2026-01-01", "2026-02-01"), "n1.pem": brief, "kv.yaml": named}, noon},
		"with a date of its own": {map[string]string{"ca.pem": brief, "kv.yaml": named + "\ndate: 2031-02-03"}, "2031-02-03"},
	} {
		if s, err := New(storeWith(t, c.files)); err != nil || !s.Test.Date.Equal(day(c.want)) {
			t.Errorf("%s: the run begins at %s (%v), want %s", name, s.Test.Date, err, c.want)
		}
	}
}

func TestACommandIgnoresCertificatesThatAreMeantToBeInvalid(t *testing.T) {
	files := map[string]string{
		"old.pem": certificate(t, "2015-01-01", "2016-01-01"), "expired.pem": certificate(t, "2026-01-01", "2026-01-02"),
		"future.pem": certificate(t, "2100-01-01", "2101-01-01"),
	}
	for _, want := range []string{DefaultDay, "2027-03-01T12:00:00Z"} {
		test := history.Test{Engine: history.Native, Exec: &history.Exec{Dir: filepath.Dir(storeWith(t, files).System)}}
		if got, err := (Date{}).For(test, nil); err != nil || !got.Equal(day(want)) {
			t.Errorf("got %s (%v), want %s", got, err, want)
		}
		files["testdata/server.pem"] = certificate(t, "2027-03-01", "2027-03-02")
	}
}

func TestAStoredRunKeepsItsDate(t *testing.T) {
	o := storeWith(t, nil)
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	for _, date := range []time.Time{{}, time.Unix(2e9, 0).UTC()} {
		s.Test.Date = date
		again, err := FromTest(s.Test, "")
		if err != nil || again.Test.Date != date {
			t.Errorf("a run of %s repeats at %s (%v)", date, again.Test.Date, err)
		}
	}
	o.System = "node"
	if s, err = New(o); err != nil || !s.Test.Date.IsZero() {
		t.Errorf("the reference node has the date %s (%v)", s.Test.Date, err)
	}
}

func TestAnotherBuildKeepsTheDateUnlessACertificateNeedsAnother(t *testing.T) {
	test := history.Test{Engine: history.Native, Date: day("2027-01-10")}
	for issued, want := range map[string]string{"2027-01-01": "2027-01-10", "2027-03-01": "2027-03-02"} {
		o := storeWith(t, map[string]string{"ca.pem": certificate(t, issued, "2027-03-03"), "kv.yaml": "run: [ca.pem]"})
		if got := DateForOtherBuild(test, o.System); !got.Equal(day(want)) {
			t.Errorf("with a certificate of %s: got %s, want %s", issued, got, want)
		}
	}
}
