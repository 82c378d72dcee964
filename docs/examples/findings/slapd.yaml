doc: OpenLDAP with LMDB, and an entry for each key
debian: [slapd]
nodes: 1
max-nodes: 1
port: 389
run: [slapd, -d, none, -f, /tmp/slapd.conf, -h, "ldap://$IP/"]
files:
  /tmp/slapd.conf: |
    include /etc/ldap/schema/core.schema
    modulepath /usr/lib/ldap
    moduleload back_mdb
    allow update_anon
    database mdb
    suffix ""
    access to * by * write
    directory $DATA
client: python3 slapd.py
durable: true
recovery: 20s
