// Package uring has what a program and the kernel share of an io_uring: the structures and
// constants of linux/io_uring.h, and the kernel's side of the two rings.
package uring

import (
	"fmt"
	"strings"
)

// Params is a struct io_uring_params.
type Params struct {
	SQEntries, CQEntries, Flags uint32
	_                           [2]uint32 // for SQPOLL
	Features                    uint32
	WorkQueue                   int32 // the descriptor for SetupAttachWQ
	Reserved                    [3]uint32

	sq struct{ head, tail, mask, entries, flags, dropped, array, _, _, _ uint32 }
	cq struct{ head, tail, mask, entries, overflow, cqes, flags, _, _, _ uint32 }
}

// The flags of [Params].
const (
	SetupIOPoll = 1 << iota
	SetupSQPoll
	SetupSQAffinity
	SetupCQSize
	SetupClamp
	SetupAttachWQ
	SetupDisabled
	SetupSubmitAll
	SetupCoopTaskRun
	SetupTaskRunFlag
	SetupSQE128
	SetupCQE32
	SetupSingleIssuer
	SetupDeferTaskRun
	SetupNoMmap
	SetupRegisteredFDOnly
	SetupNoSQArray
)

// The features of [Params].
const (
	FeatureSingleMmap = 1 << iota
	FeatureNoDrop
	FeatureSubmitStable
	FeatureCurrentPosition
	FeatureCurrentPersonality
	FeatureFastPoll
	FeaturePoll32Bits
	FeatureSQPollNonfixed
	FeatureExtArg
	FeatureNativeWorkers
	FeatureResourceTags
	FeatureCQESkip
	FeatureLinkedFile
)

// An SQE is a request. The meaning of most fields depends on Op.
type SQE struct {
	Op           Op
	Flags        uint8
	Priority     uint16 // or more flags, for sockets
	FD           int32
	Off, Addr    uint64
	Len, OpFlags uint32
	UserData     uint64
	Buffer       uint16 // the index of a registered one
	Personality  uint16
	FileIndex    uint32
	_            [2]uint64
}

// The flags of an [SQE].
const (
	FixedFile = 1 << iota
	Drain
	Link
	HardLink
	Async
	BufferSelect
	SkipSuccess
)

// A CQE is the result of a request.
type CQE struct {
	UserData uint64
	Result   int32
	Flags    uint32
}

// More is the flag of a [CQE] that is not the last one of its request.
const More = 1 << 1

// An Op is the operation of a request.
type Op uint8

// The operations of Linux 6.1.
const (
	Nop Op = iota
	Readv
	Writev
	Fsync
	ReadFixed
	WriteFixed
	PollAdd
	PollRemove
	SyncFileRange
	Sendmsg
	Recvmsg
	Timeout
	TimeoutRemove
	Accept
	AsyncCancel
	LinkTimeout
	Connect
	Fallocate
	Openat
	Close
	FilesUpdate
	Statx
	Read
	Write
	Fadvise
	Madvise
	Send
	Recv
	Openat2
	EpollCtl
	Splice
	ProvideBuffers
	RemoveBuffers
	Tee
	Shutdown
	Renameat
	Unlinkat
	Mkdirat
	Symlinkat
	Linkat
	MsgRing
	Fsetxattr
	Setxattr
	Fgetxattr
	Getxattr
	Socket
	UringCmd
	SendZC
	SendmsgZC
	Ops // how many there are
)

var opNames = strings.Fields(`
	NOP READV WRITEV FSYNC READ_FIXED WRITE_FIXED POLL_ADD POLL_REMOVE SYNC_FILE_RANGE SENDMSG
	RECVMSG TIMEOUT TIMEOUT_REMOVE ACCEPT ASYNC_CANCEL LINK_TIMEOUT CONNECT FALLOCATE OPENAT CLOSE
	FILES_UPDATE STATX READ WRITE FADVISE MADVISE SEND RECV OPENAT2 EPOLL_CTL SPLICE PROVIDE_BUFFERS
	REMOVE_BUFFERS TEE SHUTDOWN RENAMEAT UNLINKAT MKDIRAT SYMLINKAT LINKAT MSG_RING FSETXATTR
	SETXATTR FGETXATTR GETXATTR SOCKET URING_CMD SEND_ZC SENDMSG_ZC`)

// String returns the operation's name in C, such as "IORING_OP_READ".
func (o Op) String() string {
	if o >= Ops {
		return fmt.Sprint("io_uring operation ", uint8(o))
	}
	return "IORING_OP_" + opNames[o]
}

// The flags of timeouts, and of their removal.
const (
	TimeoutAbsolute = 1 << iota
	TimeoutUpdate
	TimeoutBootTime
	TimeoutRealTime
	TimeoutUpdateLinked
	TimeoutSucceeds
)

// The flags of [AsyncCancel].
const (
	CancelAll = 1 << iota
	CancelFD
	CancelAny
	CancelFixedFD
)

// The flags of other operations.
const (
	FsyncData     = 1 // in OpFlags
	PollMultishot = 1 // in Len
	PollFirst     = 1 // in Priority
)

// The flags of io_uring_enter.
const (
	EnterGetEvents = 1 << iota
	EnterSQWakeup
	EnterSQWait
	EnterExtArg
)

// A WaitArg is a struct io_uring_getevents_arg.
type WaitArg struct {
	Mask        uint64
	MaskSize, _ uint32
	Timeout     uint64
}

// The operations of io_uring_register.
const (
	RegisterBuffers = iota
	UnregisterBuffers
	RegisterFiles
	UnregisterFiles
	RegisterEventFD
	UnregisterEventFD
	RegisterFilesUpdate
	RegisterEventFDAsync
	RegisterProbe
)

// The operations of io_uring_register that take a [Resources] or a [ResourceUpdate].
const (
	RegisterFiles2 = 13 + iota
	RegisterFilesUpdate2
	RegisterBuffers2
	RegisterBuffersUpdate
)

// Resources is a struct io_uring_rsrc_register.
type Resources struct {
	Count, Flags         uint32
	Reserved, Data, Tags uint64
}

// Sparse is the flag of [Resources] whose slots are all empty.
const Sparse = 1

// A ResourceUpdate is a struct io_uring_rsrc_update2.
type ResourceUpdate struct {
	Offset, Reserved uint32
	Data, Tags       uint64
	Count, Reserved2 uint32
}

// An Update is a struct io_uring_files_update.
type Update struct {
	Offset, Reserved uint32
	FDs              uint64
}

// SkipFile is the descriptor with which an [Update] leaves a registered file as it is.
const SkipFile = -2

// Probe returns a struct io_uring_probe with at most n operations.
func Probe(n int, supported func(Op) bool) []byte {
	const headerSize, entrySize, flagsAt = 16, 8, 2
	n = min(n, int(Ops))
	b := make([]byte, headerSize+n*entrySize)
	b[0], b[1] = byte(Ops-1), byte(n)
	for op := range Op(n) {
		entry := b[headerSize+int(op)*entrySize:]
		if entry[0] = byte(op); supported(op) {
			entry[flagsAt] = 1
		}
	}
	return b
}
