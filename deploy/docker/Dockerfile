# A node or one of the services: docker build -f deploy/docker/Dockerfile -t blumfeld .
# It takes the variables of the images of Apache Kafka, Confluent, Bitnami and Debezium: docs/run/deployment/docker.md
FROM node:26-bookworm-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run executable -- /out/blum

FROM debian:bookworm-slim
# The health checks of existing compose files often call curl, wget, nc, netstat or ps. Node needs libatomic1, and Kerberos logins
# need libgssapi-krb5-2.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl libatomic1 libgssapi-krb5-2 net-tools netcat-openbsd procps tini wget && rm -rf /var/lib/apt/lists/*
COPY --from=build /out/blum /usr/local/bin/blum
COPY --from=build /out/blum.LICENSES.txt /usr/local/share/doc/blumfeld/LICENSES.txt
COPY deploy/docker/entrypoint.sh /usr/local/lib/blumfeld/entrypoint.sh
COPY deploy/docker/health.sh /usr/local/bin/blumfeld-health
COPY deploy/docker/install.sh /usr/local/lib/blumfeld/install.sh
COPY deploy/docker/tool.sh /usr/local/lib/blumfeld/tool
COPY deploy/docker/confluent /usr/local/lib/blumfeld/confluent
RUN sh /usr/local/lib/blumfeld/install.sh
ENV BLUM_PUBLISHED_PORTS=auto
USER 10001
WORKDIR /var/lib/blumfeld
VOLUME /var/lib/blumfeld
EXPOSE 9092 9400
# Recovery after a crash may take minutes. Failures during the start period do not count.
HEALTHCHECK --interval=10s --timeout=10s --start-period=10m CMD ["blumfeld-health"]
ENTRYPOINT ["/usr/local/lib/blumfeld/entrypoint.sh"]
CMD ["container", "run"]
