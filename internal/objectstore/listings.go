package objectstore

import (
	"encoding/base64"
	"net/url"
	"strings"

	"rift/internal/base/lists"
)

// maxPage is the most entries in one page of any listing.
const maxPage = 1000

// A listing is what all requests for one have in common.
type listing struct {
	prefix, delimiter string
	after             string // its entries come after this key
	limit             int    // as requested
	encoding          string
}

// listing reads the parameters of a request, of which limit names the size of a page.
func (r *request) listing(limit, after string) (l listing, err error) {
	l = listing{prefix: r.query.Get("prefix"), delimiter: r.query.Get("delimiter"), after: after, encoding: r.query.Get("encoding-type")}
	if l.encoding != "" && l.encoding != "url" {
		return l, invalidArgument("encoding type", l.encoding)
	}
	l.limit, err = r.number(limit, maxPage)
	return l, err
}

// text returns a key as it appears in the response.
func (l listing) text(key string) keyText {
	if l.encoding == "" {
		return keyText(key)
	}
	return keyText(keyEscapes.Replace(url.QueryEscape(key)))
}

var keyEscapes = strings.NewReplacer("+", "%20", "%2F", "/")

// group returns the common prefix that stands for a key, if there is one.
func (l listing) group(key string) (name string, isGroup bool) {
	if before, _, found := strings.Cut(key[len(l.prefix):], l.delimiter); found && l.delimiter != "" {
		return l.prefix + before + l.delimiter, true
	}
	return key, false
}

// An entry is an object or, without one, a common prefix.
type entry struct {
	name   string
	object *object
}

// A page is the part of a listing that one response has.
type page struct {
	listing
	entries   []entry
	truncated bool
}

// page returns the page of objects that a request asks for. It counts a common prefix as one key,
// and lists it only if it comes after the marker.
func (s *store) page(r *request) (p page, err error) {
	after := r.query.Get("marker") + r.query.Get("key-marker") + r.query.Get("start-after") // each operation has one
	if token := r.query.Get("continuation-token"); token != "" {
		key, err := base64.StdEncoding.DecodeString(token)
		if after = string(key); err != nil {
			return p, invalidArgument("continuation token", token)
		}
	}
	if p.listing, err = r.listing("max-keys", after); err != nil || p.limit == 0 {
		return p, err
	}
	s.buckets[r.bucket].objects.Ascend(max(p.prefix, after), func(key string, o *object) bool {
		if !strings.HasPrefix(key, p.prefix) {
			return false
		}
		name, isGroup := p.group(key)
		if name <= after {
			return true
		} else if isGroup {
			o = nil
		}
		if p.truncated = len(p.entries) == min(p.limit, maxPage); !p.truncated {
			p.entries, after = append(p.entries, entry{name, o}), name
		}
		return !p.truncated
	})
	if r.shortened && len(p.entries) > 1 {
		p.entries, p.truncated = p.entries[:len(p.entries)/2], true
	}
	return p, nil
}

// canShorten reports whether a listing has enough entries to leave some for the next page. A page
// keeps at least one, since a client of ListObjects continues from the last key.
func (s *store) canShorten(r *request) bool {
	if s.buckets[r.bucket] == nil {
		return false
	}
	p, err := s.page(r)
	return err == nil && len(p.entries) > 1
}

// next returns the key after which the next page begins, or "" if there is none.
func (p page) next() string {
	if !p.truncated {
		return ""
	}
	return p.entries[len(p.entries)-1].name
}

type commonPrefix struct{ Prefix keyText }

// A listResult has the elements that all listings of objects share.
type listResult struct {
	Name           string
	Prefix         keyText
	Delimiter      keyText `xml:",omitempty"`
	MaxKeys        int
	EncodingType   string `xml:",omitempty"`
	IsTruncated    bool
	Contents       []listedObject
	Version        []listedObject
	CommonPrefixes []commonPrefix
}

type listedObject struct {
	Key                             keyText
	VersionID                       string `xml:"VersionId,omitempty"`
	IsLatest                        bool   `xml:",omitempty"`
	LastModified, ETag              string
	ChecksumAlgorithm, ChecksumType string
	Size                            int
	Owner                           *account
	StorageClass                    string
}

// result describes a page. The objects have no owner if that is nil.
func (p page) result(bucket string, owner *account) listResult {
	list := listResult{Name: bucket, Prefix: p.text(p.prefix), Delimiter: p.text(p.delimiter), MaxKeys: p.limit, EncodingType: p.encoding, IsTruncated: p.truncated}
	for _, e := range p.entries {
		if o := e.object; o == nil {
			list.CommonPrefixes = append(list.CommonPrefixes, commonPrefix{p.text(e.name)})
		} else {
			list.Contents = append(list.Contents, listedObject{
				Key: p.text(e.name), LastModified: timestamp(o.modified), ETag: o.etag, Size: o.size(), Owner: owner,
				ChecksumAlgorithm: string(o.checksum.algorithm), ChecksumType: o.checksum.kind(), StorageClass: storageClass(o.attributes),
			})
		}
	}
	return list
}

func (s *store) listObjects(r *request) (response, error) {
	p, err := s.page(r)
	if err != nil {
		return response{}, err
	}
	list := struct {
		Marker     keyText
		NextMarker keyText `xml:",omitempty"`
		listResult
	}{Marker: p.text(p.after), listResult: p.result(r.bucket, &owner)}
	if p.delimiter != "" { // otherwise the client must take the last key
		list.NextMarker = p.text(p.next())
	}
	if p.encoding != "" && !strings.ContainsAny(p.prefix, "%+") { // some SDKs decode it, but boto3 does not
		list.Prefix = keyText(p.prefix)
	}
	return document("ListBucketResult", list), nil
}

func (s *store) listObjectsV2(r *request) (response, error) {
	p, err := s.page(r)
	if err != nil {
		return response{}, err
	} else if version := r.query.Get("list-type"); version != "2" {
		return response{}, invalidArgument("list type", version)
	}
	var shown *account
	if strings.EqualFold(r.query.Get("fetch-owner"), "true") {
		shown = &owner
	}
	return document("ListBucketResult", struct {
		KeyCount              int
		StartAfter            keyText `xml:",omitempty"`
		ContinuationToken     []string
		NextContinuationToken string `xml:",omitempty"`
		listResult
	}{
		len(p.entries), p.text(r.query.Get("start-after")), r.query["continuation-token"],
		base64.StdEncoding.EncodeToString([]byte(p.next())), p.result(r.bucket, shown),
	}), nil
}

// listVersions lists each object as its only version.
func (s *store) listVersions(r *request) (response, error) {
	p, err := s.page(r)
	version := r.query.Get("version-id-marker")
	if err != nil {
		return response{}, err
	} else if version != "" && (version != nullVersion || p.after == "") {
		return response{}, invalidArgument("version ID marker", version)
	}
	list := struct {
		KeyMarker           keyText
		VersionIDMarker     string  `xml:"VersionIdMarker"`
		NextKeyMarker       keyText `xml:",omitempty"`
		NextVersionIDMarker string  `xml:"NextVersionIdMarker,omitempty"`
		listResult
	}{KeyMarker: p.text(p.after), VersionIDMarker: version, NextKeyMarker: p.text(p.next()), listResult: p.result(r.bucket, &owner)}
	if p.truncated {
		list.NextVersionIDMarker = nullVersion
	}
	list.Contents, list.Version = nil, lists.Map(list.Contents, func(o listedObject) listedObject {
		o.VersionID, o.IsLatest = nullVersion, true
		return o
	})
	return document("ListVersionsResult", list), nil
}
