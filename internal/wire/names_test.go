package wire

import (
	"bytes"
	"fmt"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

func TestObjectsAreNamedByTheirPatterns(t *testing.T) {
	for path, want := range map[string]string{
		"/b/part-000012.rows": "/b/part-#.rows", "/b/000012.log.gz": "/b/#.log.gz", "/b/MANIFEST-7": "/b/MANIFEST-#", "/v1/t3/0/seg_5_index": "/v1/#/#/seg_#_index",
		"/b/deadbeef-1f2e-4a4a-8b8b-abcdefabcdef": "/b/#", "/b/wal-01HZXW3V8Q.sst": "/b/wal-#.sst", "/b/CURRENT": "/b/CURRENT",
	} {
		if got := HTTPName("PUT", path); got != "PUT "+want {
			t.Errorf("%s is named %q, want %q", path, got, want)
		}
	}
}

func TestAReleasedNameStillMatches(t *testing.T) {
	tap := newTap()
	tap.Trap(Filter{Prefix: "PUT /orders/#/pay"})
	if held := converse(tap, "PUT /orders/order-7/pay HTTP/1.1\r\n\r\n"); len(held) != 1 {
		t.Errorf("the request %v was not caught", tap.Requests())
	}
}

func TestAResponseBelongsToTheCallOfItsStream(t *testing.T) {
	headers := func(stream uint32, name, value string) string {
		var block, out bytes.Buffer
		for _, f := range []hpack.HeaderField{{Name: name, Value: value}, {Name: "content-type", Value: "application/grpc"}} {
			_ = hpack.NewEncoder(&block).WriteField(f)
		}
		_ = http2.NewFramer(&out, nil).WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Bytes(), EndHeaders: true})
		return out.String()
	}
	tap := newTap()
	tap.Trap(Filter{Response: true, Prefix: "gRPC /s3.Log/Prepare"})
	held := converse(tap, http2.ClientPreface, headers(1, ":path", "/s3.Log/Prepare")+headers(3, ":path", "/s3.Log/Commit"),
		fromServer+headers(3, ":status", "200"), fromServer+headers(1, ":status", "200"))
	if got, want := fmt.Sprint(held, tap.Requests()), "[3] [{gRPC /s3.Log/Commit 1 false} {gRPC /s3.Log/Prepare 1 false}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
