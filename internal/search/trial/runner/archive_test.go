package runner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"rift/internal/base/secret"
)

func TestFilesWithSecretsAreNotSaved(t *testing.T) {
	const known, setting = "s3cr3t-Value-99", `password = "hunter2-Hunter3"`
	dir := t.TempDir()
	for _, c := range []struct {
		path, content string
		mode          fs.FileMode
		private       bool
	}{
		{"/rift/system/settings.ini", "port = 80", 0o640, false},
		{"/usr/src/app/settings.ini", setting, 0o644, true},
		{"/usr/src/app/node_modules/db/settings.ini", setting, 0o644, false},
		{"/rift/system/settings.ini", setting, 0o644, true},
		{"/rift/system/server.key", "", 0o644, true},
		{"/rift/system/libstore.so", "\x7fELF\xff " + known + " ", 0o755, true},
		{"/rift/system/db.py", setting, 0o644, true},
		{"/rift/system/__pycache__/db.cpython-311.pyc", "\xff", 0o644, true},
		{"/rift/system/token.py", "import db", 0o644, false},
		{"/rift/system/__pycache__/token.cpython-311.pyc", "\xff", 0o644, false},
		{"/etc/store.conf", setting, 0o644, true},
		{"/usr/local/etc/store.conf", setting, 0o644, true},
		{"/usr/lib/store/settings", setting, 0o640, true},
		{"/usr/lib/store/settings", "key " + known, 0o644, true},
		{"/usr/lib/python3.11/urllib/request.py", setting, 0o644, false},
		{"/home/u/venv/lib/python3.11/site-packages/cookies.txt", setting, 0o644, false},
		{"/etc/passwd", "root:x:0:0::/root:/bin/sh", 0o644, false},
		{"/etc/ssl/openssl.cnf", "challengePassword = A challenge password", 0o644, false},
	} {
		real := filepath.Join(dir, c.path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(real), 0o755), os.WriteFile(real, []byte(c.content), 0o600), os.Chmod(real, c.mode)); err != nil {
			t.Fatal(err)
		}
		if got := isPrivate(secret.Of(known), c.path, real, c.mode); got != c.private {
			t.Errorf("%s (%s) with %q: got %t", c.path, c.mode, c.content, got)
		}
	}
}
