package unary

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/protobuf/proto"

	"rift/harness/internal/attempt"
)

// read reads the only message of a response into out, or returns its error.
func read(response *http.Response, out proto.Message) error {
	defer response.Body.Close()
	body, err := readAll(response.Body)
	if err != nil {
		return err
	}
	trailer := func(name string) string { return cmp.Or(response.Trailer.Get(name), response.Header.Get(name)) }
	switch status, noStatus := strconv.ParseInt(trailer("Grpc-Status"), 10, 32); {
	case noStatus != nil: // a proxy's HTTP status does not tell what the server has done
		return fmt.Errorf("the response has no gRPC status: HTTP %s", response.Status)
	case status != 0:
		return &Status{code.Code(status), unescape(trailer("Grpc-Message"))}
	case len(body) < prefixSize || body[0] > 1 || int(binary.BigEndian.Uint32(body[1:])) != len(body)-prefixSize:
		return errors.New("the response is not one message")
	}
	message, isCompressed := body[prefixSize:], body[0] == 1
	if isCompressed {
		if message, err = decompress(message, response.Header.Get("Grpc-Encoding")); err != nil {
			return fmt.Errorf("decompress the response: %w", err)
		}
	}
	return proto.Unmarshal(message, out)
}

func readAll(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, attempt.MaxAnswer))
	if len(data) == attempt.MaxAnswer {
		return nil, fmt.Errorf("the response is larger than %d MiB", attempt.MaxAnswer>>20)
	}
	return data, err
}

// decompress returns a message that a server has compressed, although the call did not ask for it.
func decompress(message []byte, encoding string) (_ []byte, err error) {
	var r io.Reader
	switch strings.ToLower(encoding) {
	case "gzip":
		r, err = gzip.NewReader(bytes.NewReader(message))
	case "deflate":
		r, err = zlib.NewReader(bytes.NewReader(message))
	default:
		err = fmt.Errorf("invalid grpc-encoding %.40q: must be gzip or deflate", encoding)
	}
	if err != nil {
		return nil, err
	}
	return readAll(r)
}

var escapedByte = regexp.MustCompile(`%[[:xdigit:]]{2}`)

// unescape decodes grpc-message. It keeps a percent sign that the server has not encoded.
func unescape(message string) string {
	return escapedByte.ReplaceAllStringFunc(message, func(escaped string) string {
		plain, _ := url.PathUnescape(escaped) // it is valid
		return plain
	})
}
