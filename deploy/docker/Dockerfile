# One broker in a container: docker build -f deploy/docker/Dockerfile -t blumfeld . && docker run -p 9092:9092 -v blumfeld:/var/lib/blumfeld blumfeld
# KAFKA_* variables set the broker's settings, as in the image apache/kafka. compose.yaml adds the services.
FROM node:22-bookworm-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run executable -- /out/blum

FROM debian:bookworm-slim
COPY --from=build /out/blum /usr/local/bin/blum
COPY --from=build /out/blum.LICENSES.txt /usr/local/share/doc/blumfeld/LICENSES.txt
RUN useradd --uid 10001 --home-dir /var/lib/blumfeld --create-home blumfeld
USER 10001
VOLUME /var/lib/blumfeld
EXPOSE 9092 9400
# Clients are answered with the address that they dialled.
ENTRYPOINT ["blum"]
CMD ["start", "--env", "--data", "/var/lib/blumfeld/data", "--listen", "0.0.0.0:9092", "--set", "advertised.listeners=PLAINTEXT://auto:9092", "--metrics", "0.0.0.0:9400"]
