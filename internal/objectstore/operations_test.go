package objectstore

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func expect(t testing.TB, got, want any) {
	if t.Helper(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %.200v, want %.200v", fmt.Sprint(got), fmt.Sprint(want))
	}
}

// exchange serves a request such as "GET /data", with a body and lines of headers. It returns the
// status, the headers and the body of the response.
func exchange(s *Server, request, body, headers string) string {
	method, target, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Content-Length", fmt.Sprint(len(body)))
	for line := range strings.Lines(headers) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		r.Header.Set(name, value)
	}
	s.ServeHTTP(w, r)
	return fmt.Sprint(w.Code, " ", w.Header(), " ", w.Body)
}

// A step is a request, and a pattern for its response.
type step struct{ request, body, headers, want string }

func play(t *testing.T, steps []step) *Server {
	log.SetOutput(io.Discard)
	defer log.SetOutput(os.Stderr)
	s := New([]string{"data"}, "")
	for _, step := range steps {
		if got := exchange(s, step.request, step.body, step.headers); !regexp.MustCompile("(?s)" + step.want).MatchString(got) {
			t.Errorf("%s with %q: got %s, want %s", step.request, step.headers, got, step.want)
		}
	}
	return s
}

func TestARequestIsUnderstoodInFullOrRefused(t *testing.T) {
	s := play(t, []step{
		{"PUT /data/k", "old", "x-amz-acl: private", "^200"},
		{"PUT /data/k", "new", "x-amz-tagging: a=b", "^501"},
		{"PUT /data/k?x-amz-tagging=a", "new", "", "^501"},
		{"PUT /data/k", "new", "x-amz-future-feature: on", "^501"},
		{"PUT /data/k", "new", "x-amz-storage-class: GLACIER", "^501"},
		{"PUT /data/k", "new", "x-amz-server-side-encryption-customer-algorithm: AES256", "^501"},
		{"PUT /data/k", "new", "Content-Range: bytes 0-2/9", "^501"},
		{"PUT /data/k", "new", "If-Unmodified-Since: Mon, 02 Jan 2006 15:04:05 GMT", "^501"},
		{"PUT /data/k?partNumber=1", "new", "", "^501"},
		{"DELETE /data/k?tagging", "", "", "^501"},
		{"DELETE /data/k", "", "x-amz-if-match-size: 9", "^501"},
		{"POST /data?delete", "<D><Object><Key>k</Key><Size>9</Size></Object></D>", "", "^501"},
		{"GET /data?start-after=k", "", "", "^501"},
		{"PATCH /data/k", "new", "", "^501"},
		{"GET /data/k?X-Amz-Signature=0&versionId=null", "", "", "^200.* old$"},
	})
	expect(t, s.unsupported[0], `this value of the header x-amz-tagging in "PUT /data/k"`)
}

func TestListingsEncodeTheirKeysOnRequest(t *testing.T) {
	const encoded = `<EncodingType>url<.*<Key>100%25<.*<Prefix>a%2Bb%20/<`
	play(t, []step{
		{"GET /data?list-type=2", "", "", "<KeyCount>0<.*<Prefix></Prefix><MaxKeys>1000</MaxKeys><IsTruncated>false</IsTruncated></List"},
		{"GET /data?versioning", "", "", `"></VersioningConfiguration>`},
		{"PUT /data/100%25", "", "", "^200"},
		{"PUT /data/a+b%20/%01", "", "", "^200"},
		{"POST /data/100%25?uploads", "", "", "^200"},
		{"POST /data/a+b%20/c?uploads", "", "", "^200"},
		{"GET /data", "", "", `<Key>100%<.*<Key>a\+b /&#x1;<`},
		{"GET /data?encoding-type=url&delimiter=/", "", "", encoded},
		{"GET /data?encoding-type=url&delimiter=/&list-type=2", "", "", encoded},
		{"GET /data?encoding-type=url&delimiter=/&versions", "", "", encoded},
		{"GET /data?encoding-type=url&delimiter=/&uploads", "", "", encoded},
		{"GET /data?encoding-type=url&delimiter=/&max-keys=1", "", "", "<NextMarker>100%25<"},
		{"GET /data?encoding-type=url&prefix=a%2B&marker=%25", "", "", "<Marker>%25<.*<Prefix>a%2B<"},
		{"GET /data?encoding-type=url&list-type=2&start-after=%25", "", "", "<StartAfter>%25<"},
		{"GET /data?uploads&key-marker=100%25&max-uploads=1", "", "", `<IsTruncated>false</IsTruncated><Upload><Key>a\+b`},
		{"GET /data?encoding-type=hex", "", "", "^400.*InvalidArgument"},
	})
}

func TestChecksums(t *testing.T) {
	// These are the check values of the algorithms, for 123456789.
	const data, crc32, crc64 = "123456789", "x-amz-checksum-crc32: y/Q5Jg==", `crc64nvme:\[rosUhgp5mIg=`
	const chunked = "x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER\nx-amz-decoded-content-length: 9"
	const parts = `<C><Part><PartNumber>1</PartNumber><ETag>25f9e794323b453885f5181f1b624d0b</ETag><ChecksumCRC32>y/Q5Jg==</ChecksumCRC32></Part></C>`
	play(t, []step{
		{"PUT /data/k", data, "", crc64},
		{"HEAD /data/k", "", "x-amz-checksum-mode: ENABLED", crc64},
		{"PUT /data/k", "other", crc32, "^400.*BadDigest"},
		{"PUT /data/k", "other", "Content-MD5: JfnnlDI7RTiF9RgfG2JNCw==", "^400.*BadDigest"},
		{"PUT /data/k", "other", "x-amz-content-sha256: " + strings.Repeat("0", 64), "^400.*XAmzContentSHA256Mismatch"},
		{"PUT /data/k", "9\r\n987654321\r\n0\r\n" + crc32 + "\r\n\r\n", chunked, "^400.*BadDigest"},
		{"PUT /data/k", "1\r\n1\r\n0\r\n\r\n", chunked, "^400.*IncompleteBody"},
		{"PUT /data/k", "9\r\n" + data + "\r\n0\r\n" + crc32 + "\r\n\r\n", chunked, `^200.*crc32:\[y/Q5Jg==`},
		{"POST /data/big?uploads", "", "x-amz-checksum-algorithm: CRC32", "COMPOSITE"},
		{"PUT /data/big?uploadId=000000000001&partNumber=1", data, "", "^400.*InvalidRequest"},
		{"PUT /data/big?uploadId=000000000001&partNumber=1", "", "x-amz-copy-source: data/k", "<ChecksumCRC32>y/Q5Jg==<"},
		{"POST /data/big?uploadId=000000000001", parts, crc32, "^400.*BadDigest"},
		{"POST /data/big?uploadId=000000000001", parts, "", "^200.*==-1</ChecksumCRC32>"},
		{"POST /data/big?uploadId=000000000001", parts, "", "^200.*==-1</ChecksumCRC32>"},
		{"GET /data/big?partNumber=1", "", "x-amz-checksum-mode: ENABLED", `^206.*crc32:\[y/Q5Jg==\].*parts-count:\[1\].* ` + data},
	})
}

func TestCopies(t *testing.T) {
	const source = "x-amz-copy-source: /data/k\n"
	s := play(t, []step{
		{"PUT /data/k", "0123", "x-amz-meta-Epoch: 7\nx-amz-storage-class: STANDARD_IA", "^200"},
		{"GET /data/k?tagging", "", "", "<TagSet></TagSet>"},
		{"PUT /data/k", "", source, "^400.*InvalidRequest"},
		{"PUT /data/copy", "", source + `x-amz-copy-source-if-match: "0"`, "^412"},
		{"PUT /data/copy", "", source + "x-amz-copy-source-if-none-match: *", "^412"},
		{"PUT /data/copy", "", source + "x-amz-meta-epoch: 8", "^200"},
		{"GET /data/copy?response-content-type=a/b", "", "", `Content-Type:\[a/b\].*x-amz-meta-epoch:\[7\].*AES256\]\] 0123`},
		{"POST /data/big?uploads", "", "", "^200"},
		{"PUT /data/big?uploadId=000000000001&partNumber=1", "", source + "x-amz-copy-source-range: bytes=1-4", "^400"},
		{"PUT /data/big?uploadId=000000000001&partNumber=1", "", source + "x-amz-copy-source-range: bytes=1-2", "c20ad4d76fe97759aa27a0c99bff6710"},
	})
	expect(t, s.store.size, len("0123"+"0123"+"12"))
	s.store.size = maxData
	expect(t, exchange(s, "PUT /data/more", "", source)[:3], 501)
}

// Without the interim response, boto3 misreads the next response on the connection.
func TestAnEmptyUploadGetsItsInterimResponse(t *testing.T) {
	server := httptest.NewServer(New([]string{"data"}, ""))
	defer server.Close()
	conn := must(net.Dial("tcp", server.Listener.Addr().String()))
	defer conn.Close()
	fmt.Fprint(conn, "PUT /data/k HTTP/1.1\r\nHost: s3\r\nExpect: 100-continue\r\nContent-Length: 0\r\n\r\n")
	expect(t, must(http.ReadResponse(bufio.NewReader(conn), nil)).StatusCode, http.StatusContinue)
}

func TestATooLargeBodyIsReadToItsEnd(t *testing.T) {
	body := strings.NewReader("the rest")
	r, w := httptest.NewRequest("PUT", "/data/k", body), httptest.NewRecorder()
	r.ContentLength = maxBody + 1
	New([]string{"data"}, "").ServeHTTP(w, r)
	expect(t, []int{w.Code, body.Len()}, "[501 0]")
}
