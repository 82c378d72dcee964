package debian

import (
	"context"
	"errors"
	"path/filepath"
	"strconv"
	"testing"
)

func TestAptIsAskedAgainOnlyAfterAChange(t *testing.T) {
	aptGet(t, "")
	lists := t.TempDir()
	defer func(was []string) { aptState = was }(aptState)
	aptState = []string{lists}
	calls := 0
	want := func(answer string, packages ...string) {
		t.Helper()
		got, err := remembered(t.Context(), packages, func(context.Context) (string, error) {
			calls++
			return strconv.Itoa(calls), nil
		})
		if got != answer || err != nil {
			t.Errorf("%v: got answer %q, %v; want answer %s", packages, got, err, answer)
		}
	}
	if _, err := remembered(t.Context(), []string{"redis"}, func(context.Context) (string, error) { return "", errors.New("locked") }); err == nil {
		t.Error("the error is lost")
	}
	want("1", "redis")
	want("1", "redis")
	want("2", "etcd")
	write(t, filepath.Join(lists, "Packages"), "Package: redis")
	want("3", "redis")
}
