package objectstore

import (
	"encoding/xml"
	"fmt"
	"net/http"
)

// An apiError is an error that S3 would return.
type apiError struct {
	status        int
	code, message string
}

var (
	errNoSuchBucket = apiError{http.StatusNotFound, "NoSuchBucket", "The bucket does not exist."}
	errNoSuchKey    = apiError{http.StatusNotFound, "NoSuchKey", "The key does not exist."}
	errNoSuchUpload = apiError{http.StatusNotFound, "NoSuchUpload", "The multipart upload does not exist."}
	errPrecondition = apiError{http.StatusPreconditionFailed, "PreconditionFailed", "A condition of the request does not hold."}
	errInvalidRange = apiError{http.StatusRequestedRangeNotSatisfiable, "InvalidRange", "The range is outside the object."}
	errMalformedXML = badRequest("MalformedXML", "The XML does not fit the operation.")
)

func badRequest(code, format string, args ...any) apiError {
	return apiError{http.StatusBadRequest, code, fmt.Sprintf(format, args...)}
}

func invalidArgument(name, value string) apiError {
	return badRequest("InvalidArgument", "The %s %.100q is invalid.", name, value)
}

// Error implements error.
func (e apiError) Error() string { return e.code + ": " + e.message }

func (e apiError) response() response {
	return encode(e.status, xml.Name{Local: "Error"}, struct{ Code, Message, RequestId string }{e.code, e.message, requestID})
}

// An unsupportedError names a feature of S3 that a request needs and the service lacks.
type unsupportedError string

// Error implements error.
func (e unsupportedError) Error() string { return string(e) }
