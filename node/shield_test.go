package node

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/node/certs"
	"rift/node/internal/cluster"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/peers"
	"rift/node/internal/tlsnet"
)

// A keyring makes certificates for a test.
type keyring struct {
	t   *testing.T
	dir string
	ca  *certs.Authority
}

func newKeyring(t *testing.T, name string) *keyring {
	t.Helper()
	ca, err := certs.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return &keyring{t, t.TempDir(), ca}
}

func (k *keyring) issue(name string, hosts ...string) certs.Files {
	k.t.Helper()
	f, err := k.ca.Issue(k.dir, certs.Holder{Name: name, Hosts: hosts, Until: time.Now().Add(time.Hour)})
	if err != nil {
		k.t.Fatal(err)
	}
	return f
}

// node is what a node needs whose certificates are all of this ring.
func (k *keyring) node(id string) TLS {
	f := k.issue(id, "127.0.0.1")
	return TLS{Cert: f.Cert, Key: f.Key, PeerCA: f.CA}
}

// client is an HTTP client that trusts a CA, and shows a certificate, if there is one.
func httpsClient(t *testing.T, f certs.Files) *http.Client {
	t.Helper()
	k, err := certs.Open(f, nil, nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{RootCAs: k.Current().CAs}
	if own := k.Current().Certificate; own != nil {
		config.Certificates = []tls.Certificate{*own}
	}
	return &http.Client{Timeout: nodetest.Patience, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true, ForceAttemptHTTP2: true}}
}

// fetch returns the answer's status and body, or the error.
func fetch(c *http.Client, method, url, body string) (string, error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := c.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	return response.Status + " " + string(b), err
}

// fetchWithLeader is fetch for a cluster that may be between two leaders, which any pause of this
// process for longer than the nodes' timeouts brings about.
func fetchWithLeader(t *testing.T, c *http.Client, method, url string) (got string, err error) {
	t.Helper()
	nodetest.Await(t, "the cluster has a leader", func() bool {
		got, err = fetch(c, method, url, "")
		return !strings.Contains(got, `"code":"no_leader"`)
	})
	return got, err
}

// startSecured starts a node that keeps its data in memory, and stops it at the end of the test.
func startSecured(t *testing.T, id string, files TLS, join ...string) *Node {
	t.Helper()
	config := nodetest.Config(id)
	config.InMemory, config.TLS, config.Join = true, files, join
	return startNode(t, config)
}

func startNode(t *testing.T, config Config) *Node {
	t.Helper()
	n, err := Start(config, LocalHost(), nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	if len(config.Join) == 0 {
		nodetest.Found(t, n.Init)
	}
	t.Cleanup(func() { n.stop() })
	return n
}

func TestAnEncryptedCluster(t *testing.T) {
	ring := newKeyring(t, "ours")
	files := map[string]TLS{}
	for _, id := range []string{"n1", "n2", "n3"} {
		files[id] = ring.node(id)
		files[id] = TLS{Cert: files[id].Cert, Key: files[id].Key, PeerCA: files[id].PeerCA, ClientCA: files[id].PeerCA}
	}
	first := startSecured(t, "n1", files["n1"])
	nodes := []*Node{first, startSecured(t, "n2", files["n2"], first.HTTPAddr()), startSecured(t, "n3", files["n3"], first.HTTPAddr())}
	user := httpsClient(t, ring.issue("ann"))
	for i, n := range nodes { // the followers forward, and ask the leader before they read
		url := "https://" + n.HTTPAddr() + "/v1/kv/k"
		nodetest.Await(t, "a write by "+n.config.ID, func() bool {
			got, err := fetch(user, "PUT", url, n.config.ID)
			return err == nil && strings.HasPrefix(got, "200")
		})
		if got, err := fetchWithLeader(t, user, "GET", "https://"+nodes[(i+1)%3].HTTPAddr()+"/v1/kv/k?raw=true"); got != "200 OK "+n.config.ID {
			t.Errorf("%s, %v after a write by %s", got, err, n.config.ID)
		}
	}
	url := "https://" + first.HTTPAddr() + "/v1/status"
	stranger := newKeyring(t, "theirs")
	theirs := stranger.issue("ann")
	theirs.CA = files["n1"].PeerCA
	for name, c := range map[string]*http.Client{
		"no certificate":           httpsClient(t, certs.Files{CA: files["n1"].PeerCA}),
		"a certificate of another": httpsClient(t, theirs),
	} {
		if got, err := fetch(c, "GET", url, ""); err == nil || !strings.Contains(err.Error(), "tls: ") {
			t.Errorf("with %s: %s, %v", name, got, err)
		}
	}
	if got, err := fetch(httpsClient(t, stranger.issue("ann")), "GET", url, ""); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Errorf("a client that does not trust the node's CA: %s, %v", got, err)
	}
	if got, _ := fetch(http.DefaultClient, "GET", "http://"+first.HTTPAddr()+"/v1/status", ""); !strings.Contains(got, "accepts only TLS") {
		t.Errorf("without encryption: %s", got)
	}
}

// TestNobodyIsAPeerWithoutACertificate has nodes that would join, were it not for their
// certificates.
func TestNobodyIsAPeerWithoutACertificate(t *testing.T) {
	ring, other := newKeyring(t, "ours"), newKeyring(t, "theirs")
	member := startSecured(t, "n1", ring.node("n1"))
	user := httpsClient(t, certs.Files{CA: member.config.TLS.PeerCA})
	nodetest.Await(t, "a leader", func() bool {
		got, err := fetch(user, "PUT", "https://"+member.HTTPAddr()+"/v1/kv/k", "v")
		return err == nil && strings.HasPrefix(got, "200")
	})
	for name, files := range map[string]TLS{"nothing": {}, "the certificate of another CA": other.node("n2")} {
		id := map[bool]string{true: "plain", false: "other"}[files == TLS{}]
		n := startSecured(t, id, files, member.HTTPAddr())
		join := `{"id":"` + id + `","raft":"` + n.config.RaftAddr + `","http":"` + n.HTTPAddr() + `"}`
		if got, err := fetch(user, "POST", "https://"+member.HTTPAddr()+"/v1/members", join); !strings.Contains(got, string(kv.CodeUnreachable)) {
			t.Errorf("with %s: a client has a node join: %s, %v", name, got, err)
		}
		shield, err := tlsnet.NewLayer(files, nodetest.Logger(t), n.HTTPAddr())
		if err != nil {
			t.Fatal(err)
		}
		host := LocalHost()
		host.Dial = shield.Dial(host.Dial)
		if err := peers.NewPeers(id, host, time.Second).Call(t.Context(), "GET", member.HTTPAddr(), "/v1/status", nil, nil); err == nil {
			t.Errorf("with %s: it asks the member as a node does", name)
		}
		if err := n.node.Join(t.Context(), cluster.MemberRequest{ID: "n1", Raft: member.config.RaftAddr}); kv.ErrorOf(err).Code != kv.CodeUnreachable {
			t.Errorf("with %s: it speaks raft", name)
		}
		if files == (TLS{}) {
			if err := <-n.Failed(); !strings.Contains(err.Error(), "accepts only TLS") {
				t.Errorf("with %s: it gives up, for %v", name, err)
			}
		}
		if len(member.node.Members()) != 1 {
			t.Errorf("with %s: it is a member", name)
		}
	}
	// The same CA has signed this certificate, for a client.
	client := httpsClient(t, ring.issue("ann")).Transport.(*http.Transport).TLSClientConfig
	client.NextProtos, client.ServerName = []string{tlsnet.PeerProtocol}, "127.0.0.1"
	for _, address := range []string{member.config.RaftAddr, member.HTTPAddr()} {
		conn, err := tls.Dial("tcp", address, client)
		if err == nil {
			_, err = io.ReadAll(conn)
			conn.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "bad certificate") {
			t.Errorf("a client's certificate at %s: %v", address, err)
		}
	}
}

func TestCertificatesThatOthersWouldRefuse(t *testing.T) {
	ring, other := newKeyring(t, "ours"), newKeyring(t, "theirs")
	good, theirs := ring.node("n1"), other.node("n1")
	for _, test := range []struct {
		files TLS
		says  []string
	}{
		{TLS{Cert: good.Cert, Key: good.Key, PeerCA: theirs.PeerCA}, []string{good.Cert, theirs.PeerCA, "unknown authority"}},
		{TLS{Cert: good.Cert, Key: theirs.Key, PeerCA: good.PeerCA}, []string{theirs.Key, "does not belong"}},
		{TLS{Cert: good.Cert, Key: good.Key, PeerCA: good.PeerCA, ClientCA: "none.pem"}, []string{"none.pem", "no such file"}},
		{func() TLS {
			f := ring.issue("far", "10.1.2.3")
			return TLS{Cert: f.Cert, Key: f.Key, PeerCA: f.CA}
		}(), []string{"far.pem", "for the address 127.0.0.1:0", "10.1.2.3"}},
		{func() TLS { f := ring.issue("ann"); return TLS{Cert: f.Cert, Key: f.Key, PeerCA: f.CA} }(), []string{"ann.pem", "incompatible key usage"}},
		{TLS{Cert: good.Cert}, []string{"key-file is required", "peer-ca-file is required"}},
		{TLS{ClientCA: good.PeerCA}, []string{"cert-file is required"}},
	} {
		config := nodetest.Config("n1")
		config.InMemory, config.TLS = true, test.files
		reason := startFails(t, config)
		for _, part := range test.says {
			if !strings.Contains(reason, part) {
				t.Errorf("%+v: %s, want %s", test.files, reason, part)
			}
		}
	}
}

// TestRenewedCertificatesAreShown renews a node's certificate with one of another CA, while the
// node runs.
func TestRenewedCertificatesAreShown(t *testing.T) {
	ring, next := newKeyring(t, "old"), newKeyring(t, "new")
	files := ring.node("n1")
	n := startSecured(t, "n1", files)
	old, renewed := httpsClient(t, certs.Files{CA: files.PeerCA}), next.node("n1")
	trusts := httpsClient(t, certs.Files{CA: renewed.PeerCA})
	url := "https://" + n.HTTPAddr() + "/healthz"
	if got, err := fetch(old, "GET", url, ""); err != nil {
		t.Fatal(got, err)
	}
	for from, to := range map[string]string{renewed.Cert: files.Cert, renewed.Key: files.Key, renewed.PeerCA: files.PeerCA} {
		b, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if got, err := fetch(trusts, "GET", url, ""); err != nil {
		t.Error(got, err)
	}
	if _, err := fetch(old, "GET", url, ""); err == nil || !strings.Contains(err.Error(), x509.UnknownAuthorityError{}.Error()) {
		t.Errorf("the old CA is still good: %v", err)
	}
	if err := n.node.Join(t.Context(), cluster.MemberRequest{ID: "n1", Raft: n.config.RaftAddr}); err != nil {
		t.Errorf("nodes with the new certificate do not speak with each other: %v", err)
	}
}

// TestAnEncryptedClusterOutlivesItsLeader cuts the leader off, so that connections end without a
// word, and lets it come back.
func TestAnEncryptedClusterOutlivesItsLeader(t *testing.T) {
	ring, network := newKeyring(t, "ours"), newTestNetwork(t, loopback{})
	nodes, ids := map[string]*Node{}, []string{"n1", "n2", "n3"}
	for _, id := range ids {
		config := nodetest.Config(id)
		config.TLS = ring.node(id)
		if first := nodes["n1"]; first != nil {
			config.Join = []string{first.HTTPAddr()}
		}
		n, err := Start(config, network.host(id), nodetest.Logger(t))
		if err != nil {
			t.Fatal(err)
		}
		if len(config.Join) == 0 {
			nodetest.Found(t, n.Init)
		}
		t.Cleanup(func() { n.stop() })
		nodes[id] = n
	}
	user := httpsClient(t, certs.Files{CA: nodes["n1"].config.TLS.PeerCA})
	put := func(value string, at ...string) {
		t.Helper()
		nodetest.Await(t, "a write of "+value, func() bool {
			for _, id := range at {
				if got, err := fetch(user, "PUT", "https://"+nodes[id].HTTPAddr()+"/v1/kv/k", value); err == nil && strings.HasPrefix(got, "200") {
					return true
				}
			}
			return false
		})
	}
	for _, id := range ids { // a node votes only for those that it knows as voters
		nodetest.Await(t, id+" knows three voters", func() bool {
			members := nodes[id].node.Members()
			return len(members) == 3 && !slices.ContainsFunc(members, func(m cluster.Member) bool { return !m.Voter })
		})
	}
	for round := range 3 {
		put("before", ids...)
		var leader string
		nodetest.Await(t, "a leader", func() bool { leader = nodes["n1"].node.Leader().ID; return leader != "" })
		network.isolate(leader, ids...)
		rest := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == leader })
		value := fmt.Sprint("round ", round)
		put(value, rest...)
		network.heal()
		nodetest.Await(t, leader+" reads what was written without it", func() bool {
			got, err := fetch(user, "GET", "https://"+nodes[leader].HTTPAddr()+"/v1/kv/k?raw=true", "")
			return err == nil && got == "200 OK "+value
		})
	}
}
