package objectstore

import (
	"bytes"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"hash"
	"hash/crc32"
	"hash/crc64"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
)

const (
	checksumPrefix  = "x-amz-checksum-"
	algorithmHeader = checksumPrefix + "algorithm"
	typeHeader      = checksumPrefix + "type"
	modeHeader      = checksumPrefix + "mode"
)

// An algorithm is the name of one for checksums.
type algorithm string

// defaultAlgorithm is that of an object whose request names none.
const defaultAlgorithm algorithm = "CRC64NVME"

var nvmeTable = sync.OnceValue(func() *crc64.Table { return crc64.MakeTable(0x9a6c9329ac4bc9b5) })

var algorithms = map[algorithm]func() hash.Hash{
	"CRC32":          func() hash.Hash { return crc32.NewIEEE() },
	"CRC32C":         func() hash.Hash { return crc32.New(crc32.MakeTable(crc32.Castagnoli)) },
	defaultAlgorithm: func() hash.Hash { return crc64.New(nvmeTable()) },
	"SHA1":           sha1.New,
	"SHA256":         sha256.New,
}

// parseAlgorithm accepts an empty name.
func parseAlgorithm(name string) (algorithm, error) {
	a := algorithm(strings.ToUpper(name))
	if a != "" && algorithms[a] == nil {
		return "", unsupportedError(fmt.Sprintf("the checksum %.20q", a))
	}
	return a, nil
}

func (a algorithm) header() string { return checksumPrefix + strings.ToLower(string(a)) }

func (a algorithm) of(data []byte) checksum {
	h := algorithms[a]()
	h.Write(data)
	return checksum{algorithm: a, sum: h.Sum(nil)}
}

// The types of checksum.
const fullObject, composite = "FULL_OBJECT", "COMPOSITE"

// A checksum is that of some data or, if it has parts, of their checksums. The zero value is none.
type checksum struct {
	algorithm algorithm
	sum       []byte
	parts     int
}

// String returns the checksum as in a header.
func (c checksum) String() string {
	if c.parts > 0 {
		return fmt.Sprint(base64.StdEncoding.EncodeToString(c.sum), "-", c.parts)
	}
	return base64.StdEncoding.EncodeToString(c.sum)
}

func (c checksum) kind() string {
	if c.parts > 0 {
		return composite
	}
	return fullObject
}

// MarshalXML implements [xml.Marshaler]. The element is named after the algorithm.
func (c checksum) MarshalXML(e *xml.Encoder, _ xml.StartElement) error {
	if c.algorithm == "" {
		return nil
	}
	return e.EncodeElement(c.String(), xml.StartElement{Name: xml.Name{Local: "Checksum" + string(c.algorithm)}})
}

func (r response) setChecksum(c checksum) { r.set(c.algorithm.header(), c.String()) }

// checksumAlgorithm returns the algorithm of the checksum that a request has, or "".
func (r *request) checksumAlgorithm() (found algorithm, err error) {
	for _, header := range slices.Sorted(maps.Keys(r.Header)) {
		header = strings.ToLower(header)
		name, ok := strings.CutPrefix(header, checksumPrefix)
		if !ok || slices.Contains([]string{algorithmHeader, typeHeader, modeHeader}, header) {
			continue
		}
		if found != "" {
			return "", badRequest("InvalidRequest", "A request may have only one checksum.")
		}
		if found, err = parseAlgorithm(name); err != nil {
			return "", err
		}
	}
	return found, nil
}

// verify returns an error if a request states another checksum. It may leave out the number of
// parts.
func (r *request) verify(c checksum) error {
	withoutParts, _, _ := strings.Cut(c.String(), "-")
	if given := r.Header.Get(c.algorithm.header()); given != "" && given != c.String() && given != withoutParts {
		return badRequest("BadDigest", "The %s checksum does not match the data.", c.algorithm)
	}
	return nil
}

// checkDigests verifies what a request states about its body, and sets its checksum.
func (r *request) checkDigests() error {
	if r.has("Content-Md5") {
		given, err := base64.StdEncoding.DecodeString(r.Header.Get("Content-Md5"))
		if err != nil || len(given) != md5.Size {
			return badRequest("InvalidDigest", "The Content-MD5 is invalid.")
		} else if [md5.Size]byte(given) != md5.Sum(r.body) {
			return badRequest("BadDigest", "The Content-MD5 does not match the data.")
		}
	}
	if given, _ := hex.DecodeString(r.Header.Get(payloadHeader)); len(given) == sha256.Size && r.writes() {
		if sum := sha256.Sum256(r.body); !bytes.Equal(given, sum[:]) {
			return badRequest("XAmzContentSHA256Mismatch", "The x-amz-content-sha256 does not match the data.")
		}
	}
	a, err := r.checksumAlgorithm()
	if isOfObject := r.Method == http.MethodPost && r.key != ""; a == "" || isOfObject { // see completeUpload
		return err
	}
	r.checksum = a.of(r.body)
	return r.verify(r.checksum)
}
