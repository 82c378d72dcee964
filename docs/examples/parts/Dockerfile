# An image with Rift and your store, for job.yaml. Build it in a directory that has rift, your
# system file kv.yaml and the program kv. BASE must have the libraries that the program needs.
ARG BASE=debian:12
FROM $BASE
COPY rift /usr/local/bin/rift
COPY kv kv.yaml /kv/
USER 65534:65534
ENTRYPOINT ["/usr/local/bin/rift"]
