// The connectors for MongoDB, Redis and RabbitMQ with TLS and passwords, and with records that their servers cannot take.
import { readFileSync, writeFileSync } from "node:fs";
import { type Config, runSink } from "@blumfeld/connect";
import { mongodbCdc, mongoSink, rabbitmqSink, rabbitmqSource, redisSink } from "@blumfeld/connectors";
import { expect, test, vi } from "vitest";
import { startSource } from "../../../support/connect/connector-lab.ts";
import { certificateFiles } from "./jdbc-servers.ts";
import { startReplicaSet } from "./mongodb.ts";
import { startRabbitmq, startRedis } from "./queue-servers.ts";

vi.setConfig({ testTimeout: 180_000 });
const file = await certificateFiles();
for (const name of ["server", "client"])
  writeFileSync(file(`${name}.pem`), ["key", "crt"].map((part) => readFileSync(file(`${name}.${part}`))).join("\n"));

const stores = (prefix: string, authority = "root"): Config => ({
  [`${prefix}ssl.truststore.type`]: "PEM",
  [`${prefix}ssl.truststore.location`]: file(`${authority}.crt`),
  [`${prefix}ssl.keystore.type`]: "PEM",
  [`${prefix}ssl.keystore.location`]: file("client.pem"),
});

test("Redis", async () => {
  await using redis = await startRedis(file(""), file);
  await redis.ask("config", "set", "requirepass", "right");
  const config = {
    "redis.hosts": `127.0.0.1:${redis.tlsPort}`,
    "redis.ssl.enabled": "true",
    "redis.password": "right",
  };
  const write = (change: Config) =>
    runSink(redisSink, { ...config, ...stores("redis."), ...change }, [{ value: "no key" }, { key: "a", value: "b" }]);
  await expect(write({ "redis.password": "wrong" })).rejects.toThrow("WRONGPASS");
  await expect(write(stores("redis.", "other"))).rejects.toThrow("certificate");
  expect((await write({})).reported).toMatchObject([{ record: { value: "no key" } }]);
  expect(await redis.ask("--no-auth-warning", "-a", "right", "get", "a")).toBe("b");
});

test("RabbitMQ", async () => {
  await using rabbit = await startRabbitmq(file(""), file);
  const server = {
    "rabbitmq.host": "127.0.0.1",
    "rabbitmq.port": rabbit.tlsPort,
    "rabbitmq.security.protocol": "SSL",
    ...stores("rabbitmq.https."),
  };
  const route = { "rabbitmq.exchange": "", "rabbitmq.routing.key": "rows" };
  const forwarding = { "rabbitmq.forward.kafka.key": "true", "rabbitmq.forward.kafka.headers": "true" };
  const headers = ["1", "2"].map((value) => ({ name: "hop", schema: null, value }));
  const records = [
    { key: Buffer.of(255), value: "binary key" },
    { key: "é", value: Buffer.of(0, 255), headers },
  ];
  const write = (change: Config) => runSink(rabbitmqSink, { ...server, ...route, ...forwarding, ...change }, records);
  await expect(write({ "rabbitmq.password": "wrong" })).rejects.toThrow("ACCESS_REFUSED");
  await expect(write(stores("rabbitmq.https.", "other"))).rejects.toThrow("certificate");
  expect((await write({})).reported).toMatchObject([{ record: { value: "binary key" } }]);
  await using source = await startSource(rabbitmqSource, { ...server, "kafka.topic": "t", "rabbitmq.queue": "rows" });
  const [record] = await source.read(1, 100);
  expect(record!.value).toEqual(Buffer.of(0, 255));
  expect(Object.fromEntries(record!.headers.map(({ name, value }) => [name, value]))).toMatchObject({
    hop: '["1","2"]',
    "rabbitmq.correlation.id": "é",
  });
});

test("MongoDB", async () => {
  const tls = (name: string) => [`tlsCAFile=${file("root.crt")}`, `tlsCertificateKeyFile=${file(`${name}.pem`)}`];
  await using set = await startReplicaSet(
    1,
    ["tlsMode=allowTLS", ...tls("server")].map((flag) => `--${flag}`),
  );
  await set.client.db("admin").command({ createUser: "shop", pwd: "right", roles: ["root"] });
  await set.client.db("shop").createCollection("items", { validator: { price: { $gt: 0 } } });
  const uri = [set.uri, "tls=true", "serverSelectionTimeoutMS=5000", ...tls("client")].join("&");
  const records = [1, 0, 2].map((price) => ({ topic: "items", value: JSON.stringify({ _id: price, price }) }));
  const write = (password: string, address = uri) =>
    runSink(mongoSink, { "connection.uri": address.replace("//", `//shop:${password}@`), database: "shop" }, records, {
      retriesMax: 0,
    });
  await expect(write("wrong")).rejects.toThrow("Authentication failed");
  await expect(write("right", uri.replace("root.crt", "other.crt"))).rejects.toThrow("certificate");
  expect((await write("right")).reported).toMatchObject([{ record: records[1] }]);
  const capture = async (password: string) => {
    const login = { "mongodb.user": "shop", "mongodb.password": password };
    await using source = await startSource(mongodbCdc, {
      "mongodb.connection.string": uri,
      "topic.prefix": "m",
      ...login,
    });
    return (await source.read(3, 20)).filter(({ isOffsetOnly }) => !isOffsetOnly).map(({ key }) => key);
  };
  await expect(capture("wrong")).rejects.toThrow("Authentication failed");
  expect(await capture("right")).toEqual([{ id: "1" }, { id: "2" }]);
});
