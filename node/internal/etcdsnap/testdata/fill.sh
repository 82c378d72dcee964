#!/bin/sh
# Fills the empty etcd at $ETCDCTL_ENDPOINTS, and saves its snapshot in the file $1.
# etcd.db.gz was made like this with etcd 3.7.4.
set -eu
: "${ETCDCTL_ENDPOINTS:?}"

etcdctl put old kept # revision 2
etcdctl put a 1
etcdctl put gone 1
etcdctl del gone
etcdctl put a 2 # revision 6
etcdctl compact 6 --physical
printf '\nput z 1\nput b 1\ndel a\n\n\n' | etcdctl txn
etcdctl put a 3
printf '\000\376' | etcdctl put "$(printf '\377key')"
etcdctl put lock held --lease "$(etcdctl lease grant 3600 | cut -d' ' -f2)"
etcdctl del z # revision 11

etcdctl role add root
etcdctl role add app
etcdctl role grant-permission app readwrite a
etcdctl role grant-permission app read b d
etcdctl role grant-permission app write --prefix p/
etcdctl role grant-permission app read --from-key x
etcdctl role add reader
etcdctl role grant-permission reader read --prefix ''
etcdctl user add root:rootpw
etcdctl user grant-role root root
etcdctl user add ann:annpw
etcdctl user grant-role ann app
etcdctl user add cert --no-password
etcdctl user grant-role cert reader
etcdctl auth enable

etcdctl --user root:rootpw snapshot save "$1"
