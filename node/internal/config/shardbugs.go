package config

// ShardBugs returns the bugs that show only in a sharded deployment, in the order of their names.
func ShardBugs() []Bug {
	return []Bug{
		{"cached-read", "a gateway answers linearizable reads from its cache"},
		{"merge-resurrect", "a merge of shards in two groups brings deleted keys back"},
		{"move-early-copy", "a move copies before it stops writes, and never sends the rest"},
		{"move-watch-gap", "a watch that follows a shard to another group resumes at the present"},
		{"split-boundary", "the key at which a shard was split off is left behind when the shard moves"},
		{"stale-map", "groups trust the routing of gateways, which hear of a new map a second late"},
	}
}
