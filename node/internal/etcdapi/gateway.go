package etcdapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"go.etcd.io/etcd/api/v3/etcdserverpb/gw"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"
	electiongw "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb/gw"
	lockgw "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb/gw"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"
)

// Gateway returns a handler for etcd's JSON interface below /v3/. It turns requests into calls on
// conn, with the metadata that annotate returns.
func Gateway(conn *grpc.ClientConn, annotate func(context.Context, *http.Request) metadata.MD) http.Handler {
	mux := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, &runtime.JSONPb{
			MarshalOptions:   protojson.MarshalOptions{UseProtoNames: true},
			UnmarshalOptions: protojson.UnmarshalOptions{DiscardUnknown: true}, // as etcd does
		}),
		runtime.WithIncomingHeaderMatcher(etcdMetadata),
		runtime.WithMetadata(annotate),
	)
	for _, register := range []func(context.Context, *runtime.ServeMux, *grpc.ClientConn) error{
		gw.RegisterKVHandler, gw.RegisterWatchHandler, gw.RegisterLeaseHandler, gw.RegisterClusterHandler,
		gw.RegisterMaintenanceHandler, gw.RegisterAuthHandler, lockgw.RegisterLockHandler, electiongw.RegisterElectionHandler,
	} {
		_ = register(context.Background(), mux, conn) // the generated code always returns nil
	}
	return mux
}

// etcdMetadata passes on only etcd's headers, so that a client cannot pose as a node.
func etcdMetadata(header string) (string, bool) {
	name := strings.ToLower(strings.TrimPrefix(header, runtime.MetadataHeaderPrefix))
	return name, name == rpctypes.MetadataRequireLeaderKey || name == rpctypes.TokenFieldNameGRPC
}

// Versions returns the body of etcd's GET /version.
func Versions() version.Versions {
	minor := version.Cluster(version.Version) + ".0"
	return version.Versions{Server: version.Version, Cluster: minor, Storage: minor}
}
