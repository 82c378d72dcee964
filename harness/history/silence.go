package history

// SilenceFile holds the [Silence] of a run, if its client program left requests without a response.
const SilenceFile = "silence.json"

// Silence describes the requests that a client program finished without writing a response. They
// look like timeouts in the history, but the store may have responded with anything.
type Silence struct {
	Requests int    `json:"requests"`
	Function string `json:"function"` // that of the first
}
