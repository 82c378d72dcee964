package custom

import (
	"os/exec"
	"strings"
	"testing"

	"rift/harness/custom/web"
	"rift/internal/systemfile"
)

func TestBackupIsOnlyTheStandardOutput(t *testing.T) {
	const noisy = `echo progress >&2; printf 'a\0b\n\n'; exit $0`
	for _, test := range []struct {
		command systemfile.Command
		want    string
		fails   bool
	}{
		{systemfile.Command{Script: strings.Replace(noisy, "$0", "0 # a comment", 1)}, "a\x00b\n\n", false},
		{systemfile.Command{Args: []string{"sh", "-c", strings.Replace(noisy, "$", "$$", 1), "$CODE"}}, "a\x00b\n\n", false},
		{systemfile.Command{Script: strings.Replace(noisy, "$0", "3", 1)}, "a\x00b\n\n\nprogress\n", true},
	} {
		args, err := argumentsOf(onlyOutput(test.command), map[string]string{"CODE": "0"})
		if err != nil {
			t.Fatal(err)
		}
		got, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		if string(got) != test.want || (err != nil) != test.fails {
			t.Errorf("%v printed %q with error %v, want %q", test.command, got, err, test.want)
		}
	}
}

func TestBackupInChunks(t *testing.T) {
	const whole = `{"result":{"blob":"YWI="}}` + "\n" + `{"result":{"blob":"Yw=="}}` + "\n"
	if got, err := web.JoinChunks([]byte(whole), ".result.blob"); string(got) != "abc" || err != nil {
		t.Errorf("got %q, error %v", got, err)
	}
	for _, broken := range []string{whole + `{"error":{"code":14}}`, whole[:len(whole)-5]} {
		if got, err := web.JoinChunks([]byte(broken), ".result.blob"); err == nil {
			t.Errorf("%s gives %q", broken, got)
		}
	}
}
