package protocols

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/objectstore"
)

// These tests use the built-in S3 service through AWS's SDKs. The expected results are those of the
// API reference, and of its guide to conditional requests.

var bucket, key = new("data"), new("a key/with+signs%.bin")

// An sdk is AWS's client for a new server.
type sdk struct {
	*testing.T
	*s3.Client
}

// newSDK uses TLS if the SDK is to send its checksums after chunks.
func newSDK(t *testing.T, listen func(http.Handler) *httptest.Server) sdk {
	server := listen(objectstore.New([]string{*bucket}, ""))
	t.Cleanup(server.Close)
	return sdk{t, s3.New(s3.Options{
		BaseEndpoint: &server.URL, Region: "us-east-1", HTTPClient: server.Client(), RetryMaxAttempts: 1,
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenSupported,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "a", SecretAccessKey: "b"}, nil
		}),
	})}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// codeOf returns "ok", or the code of an error.
func codeOf[T any](_ T, err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return must("ok", err)
}

func expect(t testing.TB, got, want any) {
	if t.Helper(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %.200v, want %.200v", fmt.Sprint(got), fmt.Sprint(want))
	}
}

func (c sdk) put(in s3.PutObjectInput, content string) (*s3.PutObjectOutput, error) {
	in.Bucket, in.Key, in.Body = bucket, cmp.Or(in.Key, key), strings.NewReader(content)
	return c.PutObject(c.Context(), &in)
}

// get returns the content of an object, or the code of an error.
func (c sdk) get(in s3.GetObjectInput) string {
	in.Bucket, in.Key = bucket, cmp.Or(in.Key, key)
	out, err := c.GetObject(c.Context(), &in)
	if err != nil {
		return codeOf(out, err)
	}
	defer out.Body.Close()
	return string(must(io.ReadAll(out.Body)))
}

func TestConditions(t *testing.T) {
	c, absent, other := newSDK(t, httptest.NewServer), s3.PutObjectInput{IfNoneMatch: new("*")}, new(`"0"`)
	expect(t, codeOf(c.put(s3.PutObjectInput{IfMatch: other}, "0")), "NoSuchKey")
	first := must(c.put(absent, "1")).ETag
	expect(t, codeOf(c.put(absent, "2")), "PreconditionFailed")
	second := must(c.put(s3.PutObjectInput{IfMatch: first}, "3")).ETag
	expect(t, codeOf(c.put(s3.PutObjectInput{IfMatch: first}, "4")), "PreconditionFailed")

	past, future := new(time.Now().Add(-time.Hour)), new(time.Now().Add(time.Hour))
	expect(t, c.get(s3.GetObjectInput{IfMatch: first}), "PreconditionFailed")
	expect(t, c.get(s3.GetObjectInput{IfUnmodifiedSince: past}), "PreconditionFailed")
	expect(t, c.get(s3.GetObjectInput{IfMatch: second, IfUnmodifiedSince: past}), "3")
	expect(t, c.get(s3.GetObjectInput{IfNoneMatch: second, IfModifiedSince: past}), "NotModified")
	expect(t, c.get(s3.GetObjectInput{IfModifiedSince: future}), "NotModified")
	expect(t, c.get(s3.GetObjectInput{IfNoneMatch: first}), "3")

	copying := &s3.CopyObjectInput{Bucket: bucket, Key: new("copy"), CopySource: new("data/" + url.QueryEscape(*key)), IfNoneMatch: new("*")}
	expect(t, codeOf(c.CopyObject(t.Context(), copying)), "ok")
	expect(t, codeOf(c.CopyObject(t.Context(), copying)), "PreconditionFailed")
	expect(t, codeOf(c.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: bucket, Key: key, IfMatch: first})), "PreconditionFailed")
	expect(t, codeOf(c.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: bucket, Key: key, IfMatch: second})), "ok")
	expect(t, c.get(s3.GetObjectInput{}), "NoSuchKey")
	expect(t, c.get(s3.GetObjectInput{Key: copying.Key}), "3")
}

func TestOnlyOneOfSeveralCreatorsWins(t *testing.T) {
	c, codes := newSDK(t, httptest.NewServer), make([]string, 16)
	var all sync.WaitGroup
	for i := range codes {
		all.Go(func() { codes[i] = codeOf(c.put(s3.PutObjectInput{IfNoneMatch: new("*")}, fmt.Sprint(i))) })
	}
	all.Wait()
	expect(t, c.get(s3.GetObjectInput{}), slices.Index(codes, "ok"))
	expect(t, strings.Count(fmt.Sprint(codes), "ok"), 1)
}

func TestAWriteReplacesTheMetadata(t *testing.T) {
	c := newSDK(t, httptest.NewTLSServer)
	must(c.put(s3.PutObjectInput{Metadata: map[string]string{"owner": "n1"}}, "1"))
	must(c.put(s3.PutObjectInput{Metadata: map[string]string{"epoch": "2"}}, "22"))
	head := must(c.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: bucket, Key: key}))
	expect(t, []any{head.Metadata, *head.ContentLength, head.ContentEncoding}, "[map[epoch:2] 2 <nil>]")
}

func TestRanges(t *testing.T) {
	c := newSDK(t, httptest.NewServer)
	must(c.put(s3.PutObjectInput{}, "0123456789"))
	for span, want := range map[string]string{
		"2-4": "234", "7-": "789", "-2": "89", "8-99": "89", "-99": "0123456789", "9-9223372036854775807": "9", "10-": "InvalidRange", "0-1,3-4": "NotImplemented",
	} {
		expect(t, c.get(s3.GetObjectInput{Range: new("bytes=" + span)}), want)
	}
}

func TestListingsHaveEachKeyOnce(t *testing.T) {
	c, r := newSDK(t, httptest.NewServer), rand.New(rand.NewPCG(1, 1))
	word := func(length int) (w string) {
		for range length {
			w += string("ab/+"[r.IntN(4)])
		}
		return w
	}
	var keys []string
	for range 40 {
		keys = append(keys, "k"+word(1+r.IntN(4)))
		must(c.put(s3.PutObjectInput{Key: &keys[len(keys)-1]}, ""))
	}
	for range 60 {
		prefix, delimiter, after := "k"+word(r.IntN(3)), word(r.IntN(2)), "k"+word(r.IntN(3))
		var got, want []string
		for _, k := range keys {
			rest, matches := strings.CutPrefix(k, prefix)
			if at := strings.Index(rest, delimiter); at >= 0 && delimiter != "" {
				k = prefix + rest[:at+1]
			}
			if matches && k > after {
				want = append(want, k)
			}
		}
		in := &s3.ListObjectsV2Input{Bucket: bucket, Prefix: &prefix, Delimiter: &delimiter, StartAfter: &after, MaxKeys: new(1 + r.Int32N(5))}
		for pages := s3.NewListObjectsV2Paginator(c, in); pages.HasMorePages(); {
			page := must(pages.NextPage(t.Context()))
			names := append(lists.Map(page.Contents, func(o types.Object) string { return *o.Key }), lists.Map(page.CommonPrefixes, func(p types.CommonPrefix) string { return *p.Prefix })...)
			expect(t, len(names) <= int(*in.MaxKeys), true)
			got = append(got, slices.Sorted(slices.Values(names))...)
		}
		expect(t, got, slices.Compact(slices.Sorted(slices.Values(want))))
	}
}

func TestMultipartUploads(t *testing.T) {
	const minPart = 5 << 20
	c, ctx, large := newSDK(t, httptest.NewTLSServer), t.Context(), strings.Repeat("a", minPart)
	id := must(c.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: bucket, Key: key})).UploadId
	upload := func(number int32, content string) types.CompletedPart {
		in := &s3.UploadPartInput{Bucket: bucket, Key: key, UploadId: id, PartNumber: &number, Body: strings.NewReader(content)}
		return types.CompletedPart{PartNumber: &number, ETag: must(c.UploadPart(ctx, in)).ETag}
	}
	complete := func(noneMatch *string, parts ...types.CompletedPart) (*s3.CompleteMultipartUploadOutput, error) {
		return c.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
			Bucket: bucket, Key: key, UploadId: id, IfNoneMatch: noneMatch, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
		})
	}
	uploads := func() int {
		return len(must(c.ListMultipartUploads(ctx, &s3.ListMultipartUploadsInput{Bucket: bucket})).Uploads)
	}
	replaced, one, two, five := upload(1, "x"), upload(1, large), upload(2, "b"), upload(5, "c")
	page := must(c.ListParts(ctx, &s3.ListPartsInput{Bucket: bucket, Key: key, UploadId: id, PartNumberMarker: new("1"), MaxParts: new(int32(1))}))
	expect(t, []any{*page.Parts[0].PartNumber, *page.IsTruncated, *page.NextPartNumberMarker, uploads()}, "[2 true 2 1]")
	expect(t, c.get(s3.GetObjectInput{}), "NoSuchKey")
	expect(t, codeOf(complete(nil, replaced)), "InvalidPart")
	expect(t, codeOf(complete(nil, two, one)), "InvalidPartOrder")
	expect(t, codeOf(complete(nil, one, two, five)), "EntityTooSmall")
	must(c.put(s3.PutObjectInput{}, "rival"))
	expect(t, codeOf(complete(new("*"), one, five)), "PreconditionFailed")
	etag := must(complete(nil, one, five)).ETag
	expect(t, c.get(s3.GetObjectInput{IfMatch: etag}), large+"c")
	expect(t, *must(c.HeadObject(ctx, &s3.HeadObjectInput{Bucket: bucket, Key: key})).ETag, *etag)
	expect(t, []any{strings.HasSuffix(*etag, `-2"`), uploads(), codeOf(complete(nil, one))}, "[true 0 NoSuchUpload]")
}

func TestBoto3(t *testing.T) {
	python := need.Program(t, "/usr/bin/python3")
	need.Machine(t, exec.Command(python, "-c", "import boto3").Run())
	server := httptest.NewServer(objectstore.New(nil, ""))
	defer server.Close()
	script := exec.Command(python, "testdata/boto.py", server.URL)
	script.Env = []string{"AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b", "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true", "HOME=" + t.TempDir()}
	if out, err := script.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
