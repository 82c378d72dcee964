package api

// consoleRoutes returns no routes: the simulation has no browsers.
func (*Server) consoleRoutes() map[string]handler { return nil }
