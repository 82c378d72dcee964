package main

import (
	"fmt"
	"slices"
)

// A bug is the name of a planted mistake.
type bug string

const (
	none                bug = "none"
	longRecord          bug = "long-record"
	acceptBelowPromise  bug = "accept-below-promise"
	readNoRepair        bug = "read-no-repair"
	retryAppliesTwice   bug = "retry-applies-twice"
	timeoutAsRefusal    bug = "timeout-as-refusal"
	callLeak            bug = "call-leak"
	tombstoneDropped    bug = "tombstone-dropped"
	compactionLosesTail bug = "compaction-loses-tail"
	compactionNoSync    bug = "compaction-no-sync"
)

var bugs = []bug{
	none, longRecord, acceptBelowPromise, readNoRepair, retryAppliesTwice, timeoutAsRefusal,
	callLeak, tombstoneDropped, compactionLosesTail, compactionNoSync,
}

// planted is the mistake that is switched on.
var planted = none

func (b *bug) String() string { return string(*b) }

// Set implements [flag.Value].
func (b *bug) Set(name string) error {
	if !slices.Contains(bugs, bug(name)) {
		return fmt.Errorf("must be one of %v", bugs)
	}
	*b = bug(name)
	return nil
}
