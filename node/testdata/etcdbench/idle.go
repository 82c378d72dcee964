package main

import (
	"bytes"
	"context"
	"net"
	"os/exec"
	"runtime/debug"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
)

// idleCommand makes this program an idle server.
const idleCommand = "idle-server"

// idleKind is a server that stores nothing and answers at once. It shows how many requests the
// client and gRPC allow on this machine.
var idleKind = kind{
	name: "idle",
	command: func(o options, _ string, i int, clients, _ []string) *exec.Cmd {
		return exec.Command("/proc/self/exe", idleCommand, clients[i], strconv.Itoa(o.value))
	},
}

type idleServer struct {
	pb.UnimplementedKVServer
	pb.UnimplementedMaintenanceServer
	value []byte
}

func (idleServer) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{Header: new(pb.ResponseHeader)}, nil
}

func (s idleServer) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: new(pb.ResponseHeader), Kvs: []*mvccpb.KeyValue{{Key: r.Key, Value: s.value}}}, nil
}

func (idleServer) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: new(pb.ResponseHeader)}, nil
}

// runIdle serves until the process is killed. Its arguments are an address and a value's length.
func runIdle(args []string) error {
	size, err := strconv.Atoi(args[1])
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", args[0])
	if err != nil {
		return err
	}
	debug.SetGCPercent(1000)
	server := grpc.NewServer(grpc.NumStreamWorkers(1024), grpc.InitialWindowSize(1<<20), grpc.InitialConnWindowSize(4<<20))
	idle := idleServer{value: bytes.Repeat([]byte("v"), size)}
	pb.RegisterKVServer(server, idle)
	pb.RegisterMaintenanceServer(server, idle)
	return server.Serve(l)
}
