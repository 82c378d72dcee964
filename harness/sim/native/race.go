//go:build race && linux && amd64

package native

// raceDetector means that this program has terabytes of mappings, so that it cannot be saved.
const raceDetector = true
