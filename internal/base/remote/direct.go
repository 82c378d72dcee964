package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
)

// An Exchange passes a request to [Server.Handle] in another process, and returns the response. If
// ctx is canceled, it cancels the context of Handle, and still waits for the response.
type Exchange func(ctx context.Context, request []byte) (response []byte)

// Direct returns a machine that is reached without a connection. It supports only functions and
// methods, is never lost, and must not be closed.
func Direct(name string, e Exchange) *Machine { return &Machine{name: name, exchange: e} }

func (m *Machine) callDirectly(ctx context.Context, r request, arg, result any) (err error) {
	if r.Arg, err = json.Marshal(arg); err != nil {
		return fmt.Errorf("argument of %s: %w", r.Name, err)
	}
	b, _ := json.Marshal(r) // its argument is valid JSON
	var got response
	if err := json.Unmarshal(m.exchange(ctx, b), &got); err != nil {
		return fmt.Errorf("%s: read a response: %w", m.name, err)
	}
	return m.decode(got, result)
}

// A Server is the other end of a [Direct] machine. It starts no goroutines.
type Server struct{ keeper keeper }

// NewServer returns a server that keeps no values yet.
func NewServer() *Server { return &Server{keeper{values: make(map[uint64]kept)}} }

// Handle calls the function that a request names, and returns the response.
func (s *Server) Handle(ctx context.Context, encoded []byte) []byte {
	var r request
	var result any
	err := json.Unmarshal(encoded, &r)
	if f := handlers[r.Name]; f != nil {
		result, err = f(context.WithValue(ctx, keeperKey{}, &s.keeper), r, nil)
	} else if err == nil {
		err = fmt.Errorf("there is no function %q", r.Name)
	}
	b, unfit := json.Marshal(result)
	b, _ = json.Marshal(response{b, newCallError(cmp.Or(err, unfit))}) // b is valid JSON, or empty
	return b
}
