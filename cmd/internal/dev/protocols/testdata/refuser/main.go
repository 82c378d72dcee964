// Command refuser is a correct gRPC store. Once it has served some calls, it refuses every fifth
// with a response in which no field is set.
package main

import (
	"encoding/binary"
	"io"
	"log"
	"net/http"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
)

var (
	mu     sync.Mutex
	calls  int
	values = make(map[string]string)
)

// respond returns the message for a request, whose fields are the value and the key.
func respond(method string, request []byte) []byte {
	fields := make(map[protowire.Number]string)
	for len(request) > 0 {
		number, _, tag := protowire.ConsumeTag(request)
		text, size := protowire.ConsumeString(request[tag:])
		fields[number], request = text, request[tag+size:]
	}
	mu.Lock()
	defer mu.Unlock()
	if calls++; calls > 80 && calls%5 == 0 {
		return nil
	}
	if method == "Put" {
		values[fields[2]] = fields[1]
	}
	message := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), values[fields[2]])
	return protowire.AppendVarint(protowire.AppendTag(message, 2, protowire.VarintType), 1)
}

func main() {
	const prefixSize = 5
	http.HandleFunc("POST /KV/{method}", func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			message := respond(r.PathValue("method"), body[prefixSize:])
			w.Header().Set("Trailer", "Grpc-Status")
			_, _ = w.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))
			w.Header().Set("Grpc-Status", "0")
		}
	})
	server := http.Server{Addr: ":8080", Protocols: new(http.Protocols)}
	server.Protocols.SetUnencryptedHTTP2(true)
	log.Fatal(server.ListenAndServe())
}
