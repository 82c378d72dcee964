//go:build !race && linux && amd64

package native

const raceDetector = false
