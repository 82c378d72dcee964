package gitsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/internal/base/sched"
)

// storeTimeout bounds each request to the store.
const storeTimeout = 5 * time.Second

// A Login holds credentials for the store. The zero Login means no authentication.
type Login struct{ User, Password string }

// Connect returns a client for the configured store. It is usable until ctx is done.
func Connect(ctx context.Context, c Config, login Login, dial ...grpc.DialOption) (client *clientv3.Client, err error) {
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: storeTimeout}
	reconnect.Backoff.MaxDelay = time.Second
	config := clientv3.Config{
		Context: ctx, Endpoints: c.Endpoints, Username: login.User, Password: login.Password, Logger: zap.NewNop(),
		DialTimeout: storeTimeout, DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: storeTimeout,
		DialOptions: append(dial, grpc.WithConnectParams(reconnect), grpc.WithChainUnaryInterceptor(keepDialError)),
	}
	if c.CAFile != "" {
		files := transport.TLSInfo{TrustedCAFile: c.CAFile, CertFile: c.CertFile, KeyFile: c.KeyFile}
		if config.TLS, err = files.ClientConfig(); err != nil {
			return nil, fmt.Errorf("read the certificates: %w", err)
		}
	}
	client, err = clientv3.New(config)
	return client, storeError(c.Endpoints, err)
}

// A dialError says why there was no connection until a request timed out.
type dialError string

func (e dialError) Error() string { return string(e) }

var lastDialError = regexp.MustCompile(`latest balancer error: (?:last connection error: )?(?:connection error: desc = )?(.*)`)

// keepDialError saves the cause of a timeout, such as a wrong certificate. gRPC has it only as
// text, and etcd's client drops that.
func keepDialError(ctx context.Context, method string, in, out any, c *grpc.ClientConn, next grpc.UnaryInvoker, o ...grpc.CallOption) error {
	err := next(ctx, method, in, out, c, o...)
	if s := status.Convert(err); s.Code() == codes.DeadlineExceeded {
		if m := lastDialError.FindStringSubmatch(s.Message()); m != nil {
			return dialError(strings.Trim(m[1], `"`))
		}
	}
	return err
}

// AwaitStore calls connect until the store accepts or refuses the client, or ctx is done.
func AwaitStore(ctx context.Context, log *slog.Logger, connect func() (*clientv3.Client, error)) (*clientv3.Client, error) {
	for first := true; ; first = false {
		client, err := connect()
		if !unavailable(err) {
			return client, err
		}
		if first {
			log.Warn("waiting for the store", "error", err)
		}
		if !sched.Sleep(ctx, 250*time.Millisecond) {
			return nil, err
		}
	}
}

var errNoResponse = errors.New("did not respond")

// unavailable reports whether an error means that the store is down or has no leader.
func unavailable(err error) bool {
	code := status.Code(err)
	if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = e.Code()
	}
	return errors.Is(err, errNoResponse) || code == codes.Unavailable || code == codes.DeadlineExceeded
}

// storeError says which store an error comes from. It returns nil for nil.
func storeError(endpoints []string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(dialError)):
		return fmt.Errorf("the store at %s %w: %w", strings.Join(endpoints, ", "), errNoResponse, err)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("the store at %s %w within %s", strings.Join(endpoints, ", "), errNoResponse, storeTimeout)
	case errors.Is(err, rpctypes.ErrUserEmpty):
		return errors.New("the store requires a login; pass --user and --password-file")
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		return fmt.Errorf("store: %w; sync needs permissions on each area's PREFIX and on %sPREFIX", err, StatePrefix)
	}
	return fmt.Errorf("store: %w", err)
}

// txn runs a transaction. It returns errStale if a comparison fails.
func (s *Syncer) txn(ctx context.Context, guards []clientv3.Cmp, ops ...clientv3.Op) (*clientv3.TxnResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	r, err := s.store.Txn(ctx).If(guards...).Then(ops...).Commit()
	if err == nil && !r.Succeeded {
		return nil, errStale
	}
	return r, storeError(s.store.Endpoints(), err)
}

// readEach reads something of each area, all at one revision.
func (s *Syncer) readEach(ctx context.Context, key func(Area) string, options ...clientv3.OpOption) (*clientv3.TxnResponse, error) {
	var gets []clientv3.Op
	for _, a := range s.areas {
		gets = append(gets, clientv3.OpGet(key(a), options...))
	}
	return s.txn(ctx, nil, gets...)
}

// unchanged holds if a key was last written at a revision; for 0, if the key does not exist.
func unchanged(key string, revision int64) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(key), "=", revision)
}

// list visits the keys with a prefix as they are at one revision, which it returns.
func list(ctx context.Context, store *clientv3.Client, prefix string, visit func(*mvccpb.KeyValue)) (revision int64, err error) {
	const largePage, smallPage = 10000, 32 // the latter fits in a response whatever the values are
	from, end, page := prefix, clientv3.GetPrefixRangeEnd(prefix), int64(largePage)
	for {
		limited, cancel := context.WithTimeout(ctx, storeTimeout)
		r, err := store.Get(limited, from, clientv3.WithRange(end), clientv3.WithRev(revision), clientv3.WithLimit(page))
		cancel()
		if err != nil && page == largePage {
			page = smallPage
			continue
		}
		if err != nil {
			return 0, storeError(store.Endpoints(), err)
		}
		for _, kv := range r.Kvs {
			visit(kv)
		}
		revision = cmp.Or(revision, r.Header.Revision)
		if !r.More {
			return revision, nil
		}
		from = string(r.Kvs[len(r.Kvs)-1].Key) + "\x00"
	}
}
