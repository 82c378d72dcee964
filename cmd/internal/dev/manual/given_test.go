package manual

import (
	_ "embed"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// A setting is what a page assumes that its reader has.
type setting struct {
	isolated bool     // the page uses fixed ports, so it gets a network of its own
	programs []string // must be installed
	before   string   // a script that creates the rest
	after    string   // a script that stops what outlives the page's commands
	shortens string   // flags that make its soaks end in seconds
}

// Parts of scripts.
const (
	// yourStore is the store of docs/start/your-store.md.
	yourStore = "cp docs/examples/store/* .\n"
	// fixedStore is that store after the tutorial's fix.
	fixedStore = yourStore + "sed -i 's/^import sys/import os, sys/; s/log.flush()/&; os.fsync(log.fileno())/' kv.py\n"
	// firstRuns are enough for a valid soak of the correctStore.
	firstRuns = "--runs 2 --jobs 1 --seed 1"
	// failedRun is a simulated run in which that store loses writes, in store/latest and in DIR.
	failedRun = yourStore + `echo 'at 300ms power one loss=all for 50ms' >failed.plan
		rift sim kv.yaml -w durability --plan failed.plan --time 600ms --rate 50 -c 2 --seed 2 || cp -rL store/latest DIR
		`
	// threeNodes configures clusterctl for the addresses in docs/node/README.md.
	threeNodes = `cat >config.yaml <<END
leader: n1
cluster:
  - {alias: n1, http_address: "127.0.0.1:8001", rpc_address: "127.0.0.1:9001"}
  - {alias: n2, http_address: "127.0.0.1:8002", rpc_address: "127.0.0.1:9002"}
  - {alias: n3, http_address: "127.0.0.1:8003", rpc_address: "127.0.0.1:9003"}
END
`
	runningCluster = threeNodes + "clusterctl start\n"
	stopCluster    = "clusterctl stop"
	// etcdTools finds the etcd and etcdctl that `make systems` has unpacked.
	etcdTools = "PATH=$PWD/bin/systems/etcd/usr/bin:$PATH\n"
)

var (
	cStore = e2e.Testdata("crashes/store.c")
	// correctStore stands for the reader's store where a soak must pass. That of the tutorial does
	// not survive disk errors, even after its fix.
	correctStore = "cc -O1 -o kv '" + cStore + `'
		sed 's/kv.py/kv/; s/^run:.*/run: [$DATA, log, none]/' docs/examples/store/kv.yaml >kv.yaml
		echo 'max-nodes: 1' >>kv.yaml
		`
	// night is a soak of it.
	night = correctStore + "rift soak kv.yaml --name night " + firstRuns + "\n"
)

//go:embed testdata/shop-images.sh
var shopImages string

// given has the settings by page. Variables of the Makefile shorten what it builds and runs.
var given = map[string]setting{
	"docs/start/install.md": {before: "PLATFORMS=linux/amd64 STORES=bbolt"},

	"docs/guides/admin.md": {before: fixedStore + `cat >>kv.yaml <<'END'
admin: {compact: sync $DATA/log}
backup: {save: cat $DATA/log, restore: cp $BACKUP $DATA/log}
END`},
	"docs/guides/agents.md": {
		programs: []string{"cc", "jq"}, shortens: "--workloads durability --runs 1 --seed 1",
		// The store takes the page's arguments, and its first build does not sync its log.
		before: `sed '/^int main/a argc = 4, argv = (char *[]){argv[0], argv[2], "log", "none"};' '` + cStore + `' >kv.c
			sed '/one-sync.*flush(tail)/d' kv.c | cc -O1 -o kv -x c -
			printf '#!/bin/sh\ncc -O1 -o kv kv.c\n' >build.sh && chmod +x build.sh`,
	},
	"docs/guides/application.md": {programs: []string{"docker"}, before: "(cd docs/examples/shop\n" + shopImages + ")"},
	"docs/guides/ci.md":          {programs: []string{"cc"}, before: correctStore + "GITHUB_STEP_SUMMARY=summary.md", shortens: firstRuns},
	"docs/guides/clients.md":     {before: yourStore + etcdTools},
	"docs/guides/databases.md":   {programs: []string{"docker"}, before: "SYSTEMS_TIME=10s"},
	"docs/guides/failures.md": {
		// The durability workload sees any lost write, whereas a register may be overwritten first.
		before: failedRun + `rift run kv.yaml -w durability --nemesis power --time 5s --rate 50 --seed 2 || cp -rL store/latest REAL_DIR`,
	},
	"docs/guides/go.md": {before: `GOFLAGS= # the reader runs go test in a module beside the clone
		mkdir ../rift && mv * ../rift && cp ../rift/docs/examples/store/* . && go mod init example.com/kv`},
	"docs/guides/machines.md": {programs: []string{"cc", "openssl"}, before: correctStore, shortens: "--runs 4 --jobs 1"},
	"docs/guides/plans.md":    {before: yourStore},
	// Four runs reach all the faults that the page names.
	"docs/guides/soak.md":            {programs: []string{"cc", "jq"}, before: correctStore, shortens: "--runs 4 --jobs 1 --seed 1"},
	"docs/guides/troubleshooting.md": {programs: []string{"cc"}, before: night},

	"docs/reference/results.md":    {programs: []string{"jq"}, before: failedRun},
	"docs/reference/simulation.md": {before: yourStore},

	"docs/node/README.md":     {isolated: true},
	"docs/node/clusterctl.md": {isolated: true, after: stopCluster},
	"docs/node/data.md":       {isolated: true, programs: []string{"curl"}, before: runningCluster, after: stopCluster},
	"docs/node/etcd-api.md":   {isolated: true, before: etcdTools},
	"docs/node/etcd-migration.md": {isolated: true, after: "kill $ETCD; " + stopCluster, before: threeNodes + etcdTools + `
		etcd --data-dir old >etcd.log 2>&1 & ETCD=$!
		etcdctl --dial-timeout 5m --command-timeout 5m put city Paris`},
	"docs/node/gateway.md": {isolated: true, before: runningCluster, after: stopCluster},
	"docs/node/http.md": {isolated: true, programs: []string{"curl"}, after: stopCluster, before: runningCluster + `
		for key in net/dns host/{1..15}; do clusterctl put $key 10.0.0.2; done
		clusterctl put net/dns 10.0.0.1`},
	"docs/node/leases.md": {isolated: true, programs: []string{"curl", "jq"}, before: runningCluster, after: stopCluster},
	"docs/node/security.md": {isolated: true, programs: []string{"openssl"}, after: stopCluster, before: threeNodes + `
		sed -i 's/00\([123]\)"/01\1"/g' config.yaml # the page starts other nodes at these ports
		openssl rand -hex 16 >token && echo "flags: [-join-token-file, $PWD/token]" >>config.yaml
		clusterctl start`},
	"docs/node/shards.md": {isolated: true, before: "ln -s var/join-token token", after: stopCluster},
	"docs/node/sync-network.md": {
		isolated: true, programs: []string{"git"}, before: "TMPDIR=$PWD",
		after: `for file in "$TMPDIR"/tmp.*/*/config.yaml; do docs/examples/network/network.sh "${file%/*}" down; done`,
	},

	"docs/bugs/findings.md": {before: "make stores STORES='badger bbolt pebble'"},
}

func (s setting) prepare(t *testing.T, sh *shell) {
	needNodes(t)
	for _, name := range s.programs {
		need.Program(t, name)
	}
	if s.isolated {
		sh.isolate(t)
	}
	if compiles.MatchString(s.before) {
		sh.clone(t)
	}
	t.Cleanup(func() { sh.run(t, s.after) })
	sh.run(t, s.before)
}
