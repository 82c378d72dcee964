package peers

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"rift/node/internal/kv"
)

// Nodes and gateways prove that they know the join token without sending it. The caller fetches a
// challenge, and signs it together with its request. The node accepts each challenge once, so a
// recorded request is of no use to anybody.

// ChallengePath is where a node issues challenges.
const ChallengePath = "/v1/challenge"

// A Challenge is the response to a GET of ChallengePath.
type Challenge struct {
	Challenge string `json:"challenge"`
}

// Sign returns the HMAC of a message that consists of several parts.
func Sign(key string, parts ...string) string {
	mac := hmac.New(sha256.New, []byte(key))
	for _, part := range parts {
		fmt.Fprintf(mac, "%d:%s", len(part), part)
	}
	return hex.EncodeToString(mac.Sum(nil))
}

// Verify reports whether signature is the result of Sign.
func Verify(signature, key string, parts ...string) bool {
	return hmac.Equal([]byte(signature), []byte(Sign(key, parts...)))
}

func digestOf(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body)) }

// Prove adds a proof of the join token to the header of an exchange, for which it fetches a
// challenge from the other node. It does nothing if the token is empty. A release without
// challenges understands only the token itself, and gets that.
func Prove(ctx context.Context, client *http.Client, token string, x *Exchange) error {
	if token == "" {
		return nil
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+x.Address+ChallengePath, nil)
	if err != nil {
		return err
	}
	r.Host = Host
	response, err := client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	got := Exchange{Address: x.Address, Status: response.StatusCode}
	if got.Answer, err = io.ReadAll(io.LimitReader(response.Body, MaxAnswer)); err != nil {
		return err
	}
	switch e := got.Failure(); {
	case e != nil && e.Code == kv.CodeNotFound:
		x.Header.Set(HeaderJoinToken, token)
		return nil
	case e != nil:
		return e
	}
	var c Challenge
	if err := json.Unmarshal(got.Answer, &c); err != nil {
		return fmt.Errorf("read the challenge of %s: %w", x.Address, err)
	}
	path, _, _ := strings.Cut(x.Target, "?")
	digest := digestOf(x.Body)
	x.Header.Set(HeaderJoinProof, c.Challenge+" "+digest+" "+Sign(token, "http", c.Challenge, x.Method, path, digest))
	return nil
}

// maxChallenges is how many of its latest challenges a node remembers.
const maxChallenges = 4096

// Challenges are the challenges that a node has issued. The zero value is ready to use.
type Challenges struct {
	mu     sync.Mutex
	unused map[string]bool
	issued []string // the oldest first
}

// Issue returns a new challenge.
func (c *Challenges) Issue() Challenge {
	challenge := rand.Text()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unused == nil {
		c.unused = map[string]bool{}
	}
	c.unused[challenge], c.issued = true, append(c.issued, challenge)
	if len(c.issued) > maxChallenges {
		delete(c.unused, c.issued[0])
		c.issued = c.issued[1:]
	}
	return Challenge{challenge}
}

// use reports whether a challenge was issued and is unused, and marks it as used.
func (c *Challenges) use(challenge string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer delete(c.unused, challenge)
	return c.unused[challenge]
}

// WrongToken returns the error for a join token, or a proof of one, that is not this node's.
func WrongToken() error {
	return kv.Definite(kv.CodeUnauthenticated, "the join token does not match this cluster's")
}

// Check returns an error unless a request has a valid proof of the token, and uses up its
// challenge. It reads the body, and replaces it with a copy.
func (c *Challenges) Check(r *http.Request, token string) error {
	challenge, rest, _ := strings.Cut(r.Header.Get(HeaderJoinProof), " ")
	digest, signature, _ := strings.Cut(rest, " ")
	if !Verify(signature, token, "http", challenge, r.Method, r.URL.EscapedPath(), digest) {
		return WrongToken()
	}
	if !c.use(challenge) { // the caller should retry: this node may have restarted
		return kv.Definite(kv.CodeTimeout, "the challenge has expired, or has been used")
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, MaxAnswer))
	if err != nil {
		return kv.Definite(kv.CodeTimeout, "read the body: %v", err)
	}
	if digestOf(body) != digest {
		return kv.Definite(kv.CodeUnauthenticated, "the proof of the join token is for another request")
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return nil
}
