// Package fdcheck makes a program exit with an error if it starts without free file descriptors.
// Otherwise it would crash before main: the Go runtime aborts if it cannot create its poller, and
// go-fuse panics if it cannot create a pipe. Import it for this side effect.
//
// The check must run before package os is initialized. Go initializes the first package, by import
// path, whose imports are ready, and os waits for time, which sorts after this package. So this
// package may import only syscall.
package fdcheck
