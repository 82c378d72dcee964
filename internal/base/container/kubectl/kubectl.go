// Package kubectl talks to Kubernetes through the user's kubectl and helm, which know how to find
// the cluster and how to sign in. Requests go through one `kubectl proxy`, so they start no
// process.
package kubectl

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// Client makes requests to one cluster. It is safe for concurrent use.
type Client struct {
	Context   string // of the kubeconfig
	Namespace string

	http  *http.Client
	proxy io.Closer
}

// CurrentContext returns the current context of the kubeconfig.
func CurrentContext(ctx context.Context) (string, error) {
	current, err := output(ctx, "kubectl", "config", "current-context")
	return strings.TrimSpace(string(current)), err
}

// Open connects to the cluster of a kubeconfig context. It creates the private directory dir for a
// socket, since anyone who can open the socket has the user's permissions.
func Open(ctx context.Context, kubeContext, namespace, dir string) (*Client, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	socket := filepath.Join(dir, "api")
	proxy, err := start("kubectl", "--context="+kubeContext, "proxy", "--unix-socket="+socket)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { proxy.Close() })()
	if _, err := bufio.NewReader(proxy).ReadString('\n'); err != nil { // the proxy prints a line when it is ready
		proxy.Close()
		return nil, err
	}
	return &Client{Context: kubeContext, Namespace: namespace, http: via("unix", socket), proxy: proxy}, nil
}

// via returns a client that sends all requests to one address.
func via(network, address string) *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return &http.Client{Transport: &http.Transport{DialContext: dial}}
}

// Close stops the proxy.
func (c *Client) Close() error { return c.proxy.Close() }

// Path returns the path of resources in the client's namespace: Path("v1", "pods", "kv-0").
func (c *Client) Path(apiVersion string, elements ...string) string {
	return groupPath(apiVersion) + "/namespaces/" + c.Namespace + "/" + strings.Join(elements, "/")
}

func groupPath(apiVersion string) string {
	if apiVersion == "v1" {
		return "/api/v1"
	}
	return "/apis/" + apiVersion
}

// Get reads what is at a path into result, which may be nil.
func (c *Client) Get(ctx context.Context, path string, result any) error {
	return c.do(ctx, http.MethodGet, path, nil, result)
}

// Post sends body to a path, and decodes the response into result, which may be nil.
func (c *Client) Post(ctx context.Context, path string, body, result any) error {
	return c.do(ctx, http.MethodPost, path, body, result)
}

// Patch merges fields into the object at a path.
func (c *Client) Patch(ctx context.Context, path string, fields Object) error {
	return c.do(ctx, http.MethodPatch, path, fields, nil)
}

// Delete deletes the object at a path, if it exists.
func (c *Client) Delete(ctx context.Context, path string, options Object) error {
	err := c.do(ctx, http.MethodDelete, path, options, nil)
	if Code(err) == http.StatusNotFound {
		return nil
	}
	return err
}

// Copy copies the text at a path, such as a log, until it ends.
func (c *Client) Copy(ctx context.Context, to io.Writer, path string) error {
	body, err := c.send(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(to, body)
	return err
}

// do sends a request, and decodes the response into result, which may be nil.
func (c *Client) do(ctx context.Context, method, path string, body, result any) error {
	answer, err := c.send(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer answer.Close()
	text, err := io.ReadAll(answer)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(text, result)
}

// send sends a request, and returns the body of a successful response.
func (c *Client) send(ctx context.Context, method, path string, body any) (io.ReadCloser, error) {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://localhost"+path, &encoded)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	answer, err := c.http.Do(request)
	if err != nil {
		return nil, errors.Unwrap(err) // without the URL, which is the proxy's
	}
	if answer.StatusCode < http.StatusMultipleChoices {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body) // the status will do without it
	refused := &statusError{Code: answer.StatusCode}
	if json.Unmarshal(text, refused) != nil || refused.Message == "" {
		refused.Message = fmt.Sprintf("status %d: %.300s", answer.StatusCode, bytes.TrimSpace(text))
	}
	return nil, refused
}

// statusError is the response to a failed request.
type statusError struct {
	Code    int
	Message string
}

// Error returns the server's message.
func (e *statusError) Error() string { return e.Message }

// Code returns the HTTP status of a request that failed, or 0 for any other error.
func Code(err error) int {
	if refused, ok := errors.AsType[*statusError](err); ok {
		return refused.Code
	}
	return 0
}
