//go:build !wasip1

package gateway

import (
	"net/http"

	"rift/node/internal/console"
)

// addConsole adds the web console.
func (g *Gateway) addConsole(mux *http.ServeMux) {
	page := console.ForGateway
	if g.sharded() {
		page = console.ForShards
	}
	mux.Handle("GET /{$}", page)
}
