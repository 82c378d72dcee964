package protocols

import (
	"os"
	"path/filepath"
	"testing"

	"rift/harness/need"
)

func TestTheEtcdClientNeedsNoGateway(t *testing.T) {
	etcd, _ := filepath.Abs(repository + "/bin/systems/etcd/usr/bin/etcd")
	p := newProject(t, "", "program: "+etcd+`
run: [--data-dir=$DATA, --enable-grpc-gateway=false, "--listen-client-urls=http://$IP:2379", "--advertise-client-urls=http://$IP:2379"]
nodes: 1
etcd: {users: true}`)
	_, err := os.Stat(etcd)
	need.Systems(t, err)
	p.rift(0, "client kv.yaml --check --cluster sim", "✓ a watch reports", "✓ the winner of an election")
	for _, workload := range []string{"random-requests", "permission"} {
		p.rift(0, "sim kv.yaml --nemesis none --time 4s --rate 60 --seed 1 -w "+workload)
	}
}
