package dockerfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rift/internal/base/container/containerspec"
)

const text = `# syntax=frontend:1
ARG GO=1.20
ARG BASE
FROM --platform=$BUILDPLATFORM golang:${GO} AS Build
# COPY commented /
COPY --chmod=644 go.* \
     cmd /src/
RUN --mount=type=cache,target=/cache --mount=source=tools,target=/tools make
FROM build AS test
FROM $BASE
COPY --from=build /src/unused /
COPY --from=tool:2 ["/bin/tool", "/bin/"]
`

func TestWhatABuildNeeds(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"Dockerfile": text, ".dockerignore": "**/*.log", "go.mod": "", "cmd/main.go": "", "cmd/a.log": "", "tools/gen": "", "commented": "", "src/unused": "",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	f, err := Read(dir, &containerspec.Build{Args: map[string]string{"BASE": "base:3"}})
	if err != nil {
		t.Fatal(err)
	}
	if got := f.BaseImages(); !slices.Equal(got, []string{"golang:1.20", "base:3", "tool:2"}) {
		t.Errorf("base images: %q", got)
	}
	if f.Frontend() != "frontend:1" || f.WithoutFrontend().Frontend() != "" {
		t.Errorf("frontend %q, and without it %q", f.Frontend(), f.WithoutFrontend().Frontend())
	}
	var files []string
	err = f.Walk(func(path string, e fs.DirEntry) error {
		if !e.IsDir() {
			files = append(files, path[len(dir)+1:])
		}
		return nil
	})
	if err != nil || !slices.Equal(files, []string{"go.mod", "cmd/main.go", "tools/gen"}) {
		t.Errorf("files: %q, %v", files, err)
	}
}
