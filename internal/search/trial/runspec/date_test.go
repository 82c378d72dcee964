package runspec

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

// storeWithCertificate returns the options for a store beside a certificate that lasts for a day.
func storeWithCertificate(t *testing.T, issued time.Time) Options {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotBefore: issued, NotAfter: issued.Add(24 * time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		"kv.yaml": []byte("image: kv\nredis: {}\n"), "ca.pem": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Options{System: filepath.Join(dir, "kv.yaml"), Workload: "register", Nodes: 1, Concurrency: "1", Time: 1e9, OpTimeout: 1e9, Engine: history.Native}
}

func TestOnlyNewRunsOfTheUsersProgramsFollowTheCalendar(t *testing.T) {
	t.Setenv(DateVariable, "")
	now := time.Now()
	o := storeWithCertificate(t, now)
	s, err := New(o)
	if err != nil || !s.Test.Date.After(now) || s.Test.Date.Sub(now) > 2*time.Hour {
		t.Fatalf("at %s, a run begins at %s (%v)", now, s.Test.Date, err)
	}
	for date, flag := range map[time.Time]string{{}: "--date 2027-01-01T00:00:00Z", time.Unix(2e9, 0).UTC(): "--date 2033-05-18T03:33:20Z"} {
		s.Test.Date = date
		again, err := FromTest(s.Test, "")
		if command := Command(again.Test, "", ""); err != nil || again.Test.Date != date || !strings.Contains(command, flag) {
			t.Errorf("a run of %s repeats at %s, with %s (%v)", date, again.Test.Date, command, err)
		}
	}
	o.System = "node"
	if s, err = New(o); err != nil || !s.Test.Date.IsZero() || strings.Contains(Command(s.Test, "", ""), "--date") {
		t.Errorf("the reference node has the date %s (%v)", s.Test.Date, err)
	}
}

func TestAnotherBuildKeepsTheDateUnlessACertificateIsNewer(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	test := history.Test{Engine: history.Native, Date: now.AddDate(-1, 0, 0)}
	for issued, want := range map[time.Time]time.Time{
		now.AddDate(-2, 0, 0): test.Date, now: hourAfter(now), now.AddDate(1, 0, 0): test.Date,
	} {
		if got := DateForOtherBuild(test, storeWithCertificate(t, issued).System); !got.Equal(want) {
			t.Errorf("with a certificate of %s: got %s, want %s", issued, got, want)
		}
	}
}
