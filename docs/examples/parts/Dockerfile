# After make build: docker build -t rift:dev -f docs/examples/parts/Dockerfile bin
FROM scratch
COPY rift /bin/rift
ENV PATH=/bin
USER 65534:65534
ENTRYPOINT ["rift"]
