package main

import (
	"flag"
	"fmt"
	"net/url"
	"os/exec"
	"strings"

	"go.etcd.io/etcd/server/v3/embed"
)

// memberCommand makes this program a member of an etcd cluster.
const memberCommand = "etcd-member"

// etcdKind is etcd as it comes, but for its quota: the default settings, and a sync of each write.
var etcdKind = kind{
	name: "etcd",
	command: func(_ options, dir string, i int, clients, peers []string) *exec.Cmd {
		var cluster []string
		for i, p := range peers {
			cluster = append(cluster, fmt.Sprintf("m%d=http://%s", i, p))
		}
		return exec.Command("/proc/self/exe", memberCommand, "-name", fmt.Sprint("m", i), "-dir", dir,
			"-client", "http://"+clients[i], "-peer", "http://"+peers[i], "-cluster", strings.Join(cluster, ","))
	},
}

// runMember runs a member until the process is killed.
func runMember(args []string) error {
	c := embed.NewConfig()
	f := flag.NewFlagSet(memberCommand, flag.ExitOnError)
	f.StringVar(&c.Name, "name", "", "")
	f.StringVar(&c.Dir, "dir", "", "")
	f.StringVar(&c.InitialCluster, "cluster", "", "")
	client, peer := f.String("client", "", ""), f.String("peer", "", "")
	if err := f.Parse(args); err != nil {
		return err
	}
	clientURL, err := url.Parse(*client)
	if err != nil {
		return err
	}
	peerURL, err := url.Parse(*peer)
	if err != nil {
		return err
	}
	c.ListenClientUrls, c.AdvertiseClientUrls = []url.URL{*clientURL}, []url.URL{*clientURL}
	c.ListenPeerUrls, c.AdvertisePeerUrls = []url.URL{*peerURL}, []url.URL{*peerURL}
	c.QuotaBackendBytes = 8 << 30
	c.LogLevel = "error"
	server, err := embed.StartEtcd(c)
	if err != nil {
		return err
	}
	return <-server.Err()
}
