package objectstore

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// A resource is what the path of a request names.
type resource int

const (
	onService resource = iota
	onBucket
	onObject
)

// An operation is one of S3's API, with everything in a request that it understands.
type operation struct {
	method string
	on     resource
	// selector is the parameter that sets it apart from the other operations with that method.
	selector string
	copies   bool // it has a source
	// parameters and headers are lists of names. One that ends in a hyphen is a prefix.
	parameters, headers string
	serve               func(*store, *request) (response, error)
	traits              control.Traits // those that its requests can have
	createsBucket       bool
}

const (
	amzPrefix = "x-amz-"

	// Any request may have these. They sign it, describe its body or its client, or have no effect
	// in an account with one user.
	commonParameters = "x-id AWSAccessKeyId Signature Expires"
	commonHeaders    = `x-amz-date x-amz-content-sha256 x-amz-security-token x-amz-algorithm x-amz-credential x-amz-expires
		x-amz-signedheaders x-amz-signature x-amz-region-set x-amz-decoded-content-length x-amz-trailer x-amz-sdk-checksum-algorithm
		x-amz-checksum- x-amz-user-agent x-amz-api-version x-amz-te x-amz-request-payer x-amz-bypass-governance-retention`

	listParameters   = "prefix delimiter encoding-type "
	listHeaders      = "x-amz-optional-object-attributes"
	readParameters   = "partNumber versionId " + overrideParameters
	readHeaders      = "range if-match if-none-match if-modified-since if-unmodified-since"
	writeConditions  = "if-match if-none-match "
	sourceHeaders    = "x-amz-copy-source x-amz-copy-source-if- "
	attributeHeaders = "x-amz-meta- x-amz-acl x-amz-tagging x-amz-storage-class x-amz-server-side-encryption "
)

var embeds, listsKeys = control.Traits{Embeds: true}, control.Traits{Lists: true}

// operations lists those that the service has. A request gets the first that fits.
var operations = []operation{
	{method: "GET", on: onService, serve: (*store).listBuckets},

	{method: "PUT", on: onBucket, serve: (*store).createBucket, createsBucket: true, headers: "x-amz-acl x-amz-object-ownership x-amz-bucket-object-lock-enabled"},
	{method: "HEAD", on: onBucket, serve: (*store).headBucket},
	{method: "DELETE", on: onBucket, serve: (*store).deleteBucket},
	{method: "POST", on: onBucket, selector: "delete", serve: (*store).deleteObjects, traits: embeds},
	{method: "GET", on: onBucket, selector: "location", serve: (*store).getLocation},
	{method: "GET", on: onBucket, selector: "versioning", serve: (*store).getVersioning},
	{method: "GET", on: onBucket, selector: "uploads", serve: (*store).listUploads, parameters: listParameters + "max-uploads key-marker upload-id-marker"},
	{method: "GET", on: onBucket, selector: "versions", serve: (*store).listVersions, parameters: listParameters + "max-keys key-marker version-id-marker", headers: listHeaders, traits: listsKeys},
	{method: "GET", on: onBucket, selector: "list-type", serve: (*store).listObjectsV2, parameters: listParameters + "max-keys start-after continuation-token fetch-owner", headers: listHeaders, traits: listsKeys},
	{method: "GET", on: onBucket, serve: (*store).listObjects, parameters: listParameters + "max-keys marker", headers: listHeaders, traits: listsKeys},

	{method: "POST", on: onObject, selector: "uploads", serve: (*store).createUpload, headers: attributeHeaders},
	{method: "PUT", on: onObject, selector: "uploadId", copies: true, serve: (*store).copyPart, parameters: "partNumber", headers: sourceHeaders + "x-amz-copy-source-range", traits: embeds},
	{method: "PUT", on: onObject, selector: "uploadId", serve: (*store).uploadPart, parameters: "partNumber"},
	{method: "POST", on: onObject, selector: "uploadId", serve: (*store).completeUpload, headers: writeConditions + "x-amz-mp-object-size", traits: embeds},
	{method: "DELETE", on: onObject, selector: "uploadId", serve: (*store).abortUpload},
	{method: "GET", on: onObject, selector: "uploadId", serve: (*store).listParts, parameters: "max-parts part-number-marker"},

	{method: "GET", on: onObject, selector: "tagging", serve: (*store).getTags, parameters: "versionId"},
	{method: "GET", on: onObject, serve: (*store).getObject, parameters: readParameters, headers: readHeaders},
	{method: "HEAD", on: onObject, serve: (*store).getObject, parameters: readParameters, headers: readHeaders},
	{method: "PUT", on: onObject, copies: true, serve: (*store).copyObject, headers: attributeHeaders + writeConditions + sourceHeaders + "x-amz-metadata-directive x-amz-tagging-directive", traits: embeds},
	{method: "PUT", on: onObject, serve: (*store).putObject, headers: attributeHeaders + writeConditions},
	{method: "DELETE", on: onObject, serve: (*store).deleteObject, parameters: "versionId", headers: "if-match"},
}

// supportedValues has the headers of which the service supports only some values.
var supportedValues = map[string][]string{
	"x-amz-acl":                        {"private", "bucket-owner-read", "bucket-owner-full-control"},
	"x-amz-bucket-object-lock-enabled": {"false", "False"},
	"x-amz-object-ownership":           {"BucketOwnerEnforced"},
	"x-amz-server-side-encryption":     {defaultEncryption},
	"x-amz-storage-class":              {standardClass, "REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR"},
	"x-amz-tagging":                    nil,
}

// route returns the operation of a request, if that understands all of it.
func route(r *request) (operation, error) {
	op, ok := lists.Find(operations, func(op operation) bool {
		return op.method == r.Method && op.on == r.resource() && (op.selector == "" || r.query.Has(op.selector)) && op.copies == r.has(sourceHeader)
	})
	for _, name := range slices.Sorted(maps.Keys(r.query)) {
		if !isListed(name, commonParameters, op.selector, op.parameters) {
			return op, unsupportedError("the parameter " + url.QueryEscape(name))
		}
	}
	if !ok {
		return op, unsupportedError("this operation")
	}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if err := op.checkHeader(strings.ToLower(name), r.Header.Get(name)); err != nil {
			return op, err
		}
	}
	const maxKey = 1024
	switch {
	case r.writes() && !slices.Contains([]string{"", "*"}, r.Header.Get(ifNoneMatch)):
		return op, unsupportedError("an " + ifNoneMatch + " other than *")
	case !utf8.ValidString(r.key):
		return op, badRequest("InvalidURI", "The key is not UTF-8.")
	case len(r.key) > maxKey:
		return op, badRequest("KeyTooLongError", "A key may have at most %d bytes.", maxKey)
	case r.query.Has("versionId") && r.query.Get("versionId") != nullVersion:
		return op, invalidArgument("version ID", r.query.Get("versionId"))
	case r.Method == http.MethodPut && op.on == onObject && !op.copies && !r.has("Content-Length") && r.ContentLength == 0:
		return op, apiError{http.StatusLengthRequired, "MissingContentLength", "The request needs a Content-Length."}
	}
	return op, nil
}

// checkHeader returns an error if a header could change the result in S3, but not here.
func (op operation) checkHeader(name, value string) error {
	values, isLimited := supportedValues[name]
	switch {
	case !isListed(name, amzPrefix+" if- range content-range"):
	case !isListed(name, commonHeaders, op.headers):
		return unsupportedError("the header " + name)
	case strings.HasPrefix(name, metadataPrefix) && strings.ContainsFunc(value, func(c rune) bool { return c >= utf8.RuneSelf }):
		return unsupportedError("metadata that is not ASCII") // S3 would return it in another encoding
	case isLimited && value != "" && !slices.Contains(values, value):
		return unsupportedError("this value of the header " + name)
	}
	return nil
}

// isListed reports whether a name is in one of some lists, as in an [operation].
func isListed(name string, all ...string) bool {
	for _, list := range all {
		for listed := range strings.FieldsSeq(list) {
			if name == listed || strings.HasSuffix(listed, "-") && strings.HasPrefix(name, listed) {
				return true
			}
		}
	}
	return false
}
