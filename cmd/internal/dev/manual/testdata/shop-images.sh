#!/bin/sh
# Changes the copy of docs/examples/shop in the current directory so that it needs no registry. Its
# images are built from Debian packages instead.
set -eu

# debian prints the ID of the image that Rift builds for some packages.
debian() {
	printf 'debian: [%s]\nnodes: 1\nrun: [sleep, "60"]\nready: "true"\nport: 1\noperations: {get: GET /}\nsetup-time: 1s\n' "$1" >image.yaml
	rift client image.yaml --cluster docker </dev/null >image.log 2>&1 || true # only the image matters
	docker images --format '{{.Repository}}:{{.Tag}}' --filter "label=rift.packages=$2" --filter 'reference=rift/*' | head -n 1 | grep . || { cat image.log >&2 && false; }
	rm image.yaml image.log
}

postgres=$(debian postgresql postgresql)
python=$(debian 'python3, python3-psycopg2' 'python3 python3-psycopg2')

docker build -q -t rift-test/postgres:17 - <<END
FROM $postgres
RUN mkdir -p /usr/local/bin /pg && ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin/ && chmod 777 /pg
RUN grep -q ^postgres: /etc/passwd || echo postgres:x:999:999::/pg:/bin/sh >>/etc/passwd
USER postgres
VOLUME /pg
EXPOSE 5432
ENV PGDATA=/pg/data
CMD test -d /pg/data || { initdb --no-locale -A trust && echo 'host all all all trust' >>/pg/data/pg_hba.conf; }; \\
    exec postgres -h 0.0.0.0 -k /tmp
END
sed -i 's|postgres:17|rift-test/&|' compose.yaml
sed -i "s|^FROM .*|FROM $python|; /^RUN pip/d" Dockerfile
