package debian

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

// packed is a package's files; a name that ends with a slash is a folder.
func packed(t *testing.T, files ...tar.Header) io.Reader {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range files {
		text := ""
		if h.Typeflag == tar.TypeReg {
			text = "text of " + h.Name
		}
		h.Size, h.Mode = int64(len(text)), 0o755
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func TestLayer(t *testing.T) {
	var image bytes.Buffer
	l, err := newLayer(&image)
	if err != nil {
		t.Fatal(err)
	}
	first := packed(t,
		tar.Header{Typeflag: tar.TypeDir, Name: "./"}, tar.Header{Typeflag: tar.TypeDir, Name: "./bin/"},
		tar.Header{Typeflag: tar.TypeReg, Name: "./bin/dash"}, tar.Header{Typeflag: tar.TypeLink, Name: "./bin/other", Linkname: "./bin/dash"},
		tar.Header{Typeflag: tar.TypeReg, Name: "./usr/share/doc/dash/copyright"},
		tar.Header{Typeflag: tar.TypeReg, Name: "./usr/share/base-passwd/passwd.master"},
	)
	second := packed(t,
		tar.Header{Typeflag: tar.TypeDir, Name: "./etc/"}, tar.Header{Typeflag: tar.TypeReg, Name: "./usr/bin/dash"},
		tar.Header{Typeflag: tar.TypeDir, Name: "./var/lib/db/", Uid: 101, Uname: "db"},
	)
	if err := errors.Join(l.add(first), l.add(second), l.close()); err != nil {
		t.Fatal(err)
	}
	got := make(map[string]*tar.Header)
	for r := tar.NewReader(&image); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(h.Name, "/")
		if got[name] != nil {
			t.Errorf("%s is there twice", name)
		}
		got[name] = h
	}
	for name, to := range map[string]string{"bin": "usr/bin", "usr/bin/sh": "/usr/bin/dash", "usr/bin/other": "usr/bin/dash"} {
		if got[name] == nil || got[name].Linkname != to {
			t.Errorf("%s is %+v, want a link to %s", name, got[name], to)
		}
	}
	if got["etc/passwd"] == nil {
		t.Error("there are no users")
	}
	if got["usr/share/doc/dash/copyright"] != nil {
		t.Error("the image has documentation")
	}
	if h := got["var/lib/db"]; h == nil || h.Uid != 101 || h.Uname != "" {
		t.Errorf("a folder of user 101 became %+v", h)
	}
}
