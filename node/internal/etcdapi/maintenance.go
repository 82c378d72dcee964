package etcdapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"

	"rift/node/internal/cluster"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// maintenanceService implements etcd's Maintenance service.
type maintenanceService struct {
	pb.UnimplementedMaintenanceServer
	*Server
}

// Status describes this node. The version is that of the API, by which clients choose features.
func (s maintenanceService) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	s.local(ctx)
	is := s.Node.CurrentStatus()
	r := &pb.StatusResponse{
		Header: s.header(is.Revision), Version: version.Version, DowngradeInfo: &pb.DowngradeInfo{},
		DbSize: int64(max(is.StateBytes, 1)), DbSizeInUse: int64(max(is.StateBytes, 1)), DbSizeQuota: int64(is.QuotaBytes), // tools divide by the size
		Leader: numericID(is.Leader.ID), IsLearner: slices.Contains(is.Nonvoters, is.ID),
		RaftIndex: is.CommitIndex, RaftTerm: is.Term, RaftAppliedIndex: is.AppliedIndex,
	}
	if r.Leader == 0 {
		r.Errors = append(r.Errors, rpctypes.ErrNoLeader.Error())
	}
	for _, a := range s.alarms(is.Alarms) {
		r.Errors = append(r.Errors, a.String())
	}
	return r, nil
}

// Alarm lists the alarms. They begin and end with their cause, and cannot be changed by hand.
func (s maintenanceService) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	now, err := s.Node.View(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.AlarmResponse{Header: s.header(now.Revision)}
	if r.Alarm != pb.AlarmType_CORRUPT {
		out.Alarms = s.alarms(s.Node.CurrentStatus().Alarms)
	}
	if r.Action == pb.AlarmRequest_ACTIVATE || r.Action == pb.AlarmRequest_DEACTIVATE && len(out.Alarms) > 0 {
		return nil, refuse(rpctypes.ErrGRPCNotCapable)
	}
	return out, nil
}

func (s maintenanceService) alarms(names []string) (all []*pb.AlarmMember) {
	for _, name := range names {
		member, ofDisk := strings.CutPrefix(name, "disk:")
		if !ofDisk {
			member = s.Config.ID
		}
		all = append(all, &pb.AlarmMember{MemberID: numericID(member), Alarm: pb.AlarmType_NOSPACE})
	}
	return all
}

// Defragment writes a snapshot, which frees the disk space of compacted history.
func (s maintenanceService) Defragment(ctx context.Context, _ *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	if err := s.Node.Administers(ctx); err != nil {
		return nil, err
	}
	return &pb.DefragmentResponse{Header: s.localHeader()}, s.Node.Snapshot(ctx)
}

// Hash returns a digest of all keys and their history.
func (s maintenanceService) Hash(ctx context.Context, _ *pb.HashRequest) (*pb.HashResponse, error) {
	now := s.local(ctx)
	return &pb.HashResponse{Header: s.header(now.Revision), Hash: uint32(now.Digest())}, s.Node.Administers(ctx)
}

// HashKV returns a digest of the keys at a revision.
func (s maintenanceService) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	now := s.local(ctx)
	revision := fromEtcd(cmp.Or(r.Revision, toEtcd(now.Revision)))
	if err := cmp.Or(s.Node.Administers(ctx), now.CheckRevision(revision)); err != nil {
		return nil, err
	}
	out := &pb.HashKVResponse{Header: s.header(now.Revision), Hash: uint32(now.HashAt(revision)), HashRevision: toEtcd(revision), CompactRevision: -1}
	if compacted, ok := now.LastCompaction(); ok {
		out.CompactRevision = toEtcd(compacted)
	}
	return out, nil
}

// MoveLeader hands the leadership to another voter.
func (s maintenanceService) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	if !s.Node.Leader().Here {
		return nil, refuse(rpctypes.ErrGRPCNotLeader)
	}
	err := s.onMember(ctx, "hand-over", r.TargetID, func(m cluster.Member) error { return s.Node.Transfer(ctx, m.ID) })
	if kv.HasCode(err, kv.CodeMemberNotFound) {
		return nil, refuse(rpctypes.ErrGRPCBadLeaderTransferee)
	}
	if err != nil {
		return nil, err
	}
	return &pb.MoveLeaderResponse{Header: s.localHeader()}, s.Node.AwaitLeader(ctx)
}

// Downgrade is refused, since it is about etcd's own releases.
func (maintenanceService) Downgrade(context.Context, *pb.DowngradeRequest) (*pb.DowngradeResponse, error) {
	return nil, refuse(rpctypes.ErrGRPCNotCapable)
}

// Snapshot sends the node's backup in the envelope that etcd's tools check: padded to whole
// sectors, and followed by its SHA-256.
func (s maintenanceService) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	const sector = 512
	now, err := s.Node.ForBackup(stream.Context(), state.Reading{})
	if err != nil { // a cluster without a quorum needs its backup most
		now, err = s.Node.ForBackup(stream.Context(), state.Reading{Serializable: true})
	}
	if err != nil {
		return err
	}
	blobs, sum := &blobWriter{stream: stream, header: s.header(now.Revision)}, sha256.New()
	w := io.MultiWriter(blobs, sum)
	if err := s.Backend.Backup(stream.Context(), w, now); err != nil {
		return err
	}
	if _, err := w.Write(make([]byte, (sector-blobs.written%sector)%sector)); err != nil {
		return err
	}
	_, err = blobs.Write(sum.Sum(nil))
	return err
}

// A blobWriter sends each write as one message of a snapshot.
type blobWriter struct {
	stream  pb.Maintenance_SnapshotServer
	header  *pb.ResponseHeader
	written int64
}

func (w *blobWriter) Write(b []byte) (int, error) {
	if err := w.stream.Send(&pb.SnapshotResponse{Header: w.header, Blob: b}); err != nil {
		return 0, err
	}
	w.written += int64(len(b))
	return len(b), nil
}
