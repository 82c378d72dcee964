package cluster

import "github.com/hashicorp/raft"

// A skimmedLog leaves out the data of commands until raft runs. raft.NewRaft reads every entry
// after the last snapshot, and looks only at configurations.
type skimmedLog struct {
	raft.LogStore
	header func(index uint64) (raft.Log, bool) // nil: entries are read whole
}

// GetLog reads an entry.
func (s *skimmedLog) GetLog(index uint64, l *raft.Log) error {
	if s.header != nil {
		if h, ok := s.header(index); ok && h.Type == raft.LogCommand {
			*l = h
			return nil
		}
	}
	return s.LogStore.GetLog(index, l)
}

// A startingTransport ends the skimming of a log.
type startingTransport struct {
	*transport
	log *skimmedLog
}

// SetHeartbeatHandler is the last call of raft.NewRaft before it starts its goroutines.
func (t startingTransport) SetHeartbeatHandler(func(raft.RPC)) { t.log.header = nil }
