# Rift with an emulator, for containers without any privilege: see docs/start/install.md.
# Build it in a directory that has Rift's .deb for amd64. Add what your store needs to PACKAGES.
ARG BASE=debian:12
FROM --platform=linux/amd64 $BASE
ARG PACKAGES=python3
COPY rift_*_amd64.deb /tmp/rift.deb
RUN apt-get update && \
    INITRD=No apt-get install -y --no-install-recommends /tmp/rift.deb qemu-system-x86 linux-image-amd64 $PACKAGES && \
    rm -r /tmp/rift.deb /var/lib/apt/lists/*
ENV HOME=/tmp
ENTRYPOINT ["rift"]
