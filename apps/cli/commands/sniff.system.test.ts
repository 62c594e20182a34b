// Runs `blum sniff` between clients and clusters in this process: clients keep using the proxy, work as they do without it, and no secret is shown.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { CliIo } from "@blumfeld/terminal/io";
import { authority } from "@blumfeld/testing/suites/security/certificates.ts";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from "blumfeld";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { runBlum } from "../main.ts";

interface Sniffing {
  /** The proxy's address, to which clients connect. */
  readonly address: string;
  readonly output: () => string;
  readonly errors: () => string;
  stop(): Promise<number>;
}

let cluster: RunningCluster;
const running: Sniffing[] = [];
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3 });
});
afterEach(async () => {
  for (const one of running.splice(0)) expect(await one.stop()).toBe(0);
});
afterAll(() => cluster.close());

async function sniff(to: string, ...args: string[]): Promise<Sniffing> {
  let out = "";
  let error = "";
  let stop = (): void => {};
  let onAddress: (address: string) => void = () => {};
  const listening = new Promise<string>((resolve) => {
    onAddress = resolve;
  });
  const io: CliIo = {
    out: (text) => {
      out += text;
    },
    error(text) {
      error += text;
      const address = /listening at (\S+),/.exec(error)?.[1];
      if (address !== undefined) onAddress(address);
    },
    isTerminal: false,
    columnCount: 80,
    environment: {},
    onStopSignal(callback) {
      stop = () => callback("SIGTERM");
      return () => {};
    },
    exit: (code) => {
      throw new Error(`exit ${code}`);
    },
  };
  const code = runBlum(["sniff", "--to", to, "--listen", "127.0.0.1:0", ...args], io);
  const address = await listening;
  const one: Sniffing = {
    address,
    output: () => out,
    errors: () => error,
    stop: () => {
      stop();
      return code;
    },
  };
  running.push(one);
  return one;
}

test("clients stay on the proxy at every broker, and get what they get without it", async () => {
  const proxy = await sniff(cluster.bootstrap.split(",")[0]!, "--json");
  const connection = { bootstrapServers: proxy.address };
  await using admin = new Admin(connection);
  await admin.createTopic({ name: "orders", partitions: 6, replicationFactor: 1 });
  const values = Array.from({ length: 600 }, (_, at) => `value ${at}`);
  await using producer = new Producer({ ...connection, compression: "gzip" });
  await producer.send(values.map((value, at) => ({ topic: "orders", partition: at % 6, value })));
  await using consumer = new Consumer({ ...connection, groupId: "billing", autoOffsetReset: "earliest" });
  consumer.subscribe(["orders"]);
  const read: string[] = [];
  for await (const message of consumer) {
    read.push(message.valueText()!);
    if (read.length === values.length) break;
  }
  expect(read.sort()).toEqual([...values].sort());
  await consumer.commit();

  const real = cluster.bootstrap.split(",");
  const { nodes } = await admin.describeCluster();
  for (const { host, port } of nodes) expect(real).not.toContain(`${host}:${port}`);
  const exchanges = proxy
    .output()
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(new Set(exchanges.map(({ broker }) => broker))).toEqual(new Set(real));
  const names = new Set(exchanges.map(({ api }) => api));
  for (const name of ["ApiVersions", "Metadata", "Produce", "Fetch", "FindCoordinator", "OffsetCommit"])
    expect(names).toContain(name);
  // The request is printed in the form of Kafka's request log.
  const created = exchanges.find(({ api }) => api === "CreateTopics");
  expect(created.request.topics).toEqual([
    { name: "orders", numPartitions: 6, replicationFactor: 1, assignments: [], configs: [] },
  ]);
  expect(created.response.topics[0]).toMatchObject({ name: "orders", errorCode: 0, numPartitions: 6 });
  const produced = exchanges.filter(({ api }) => api === "Produce");
  expect(produced[0].request.topicData[0].partitionData[0].recordsSizeInBytes).toBeGreaterThan(0);
  expect(proxy.output()).not.toContain("value 1");
});

test("as text, only what was asked for, and short", { timeout: 30_000 }, async () => {
  const proxy = await sniff(cluster.bootstrap.split(",")[0]!, "--api", "metadata,18");
  await using admin = new Admin({ bootstrapServers: proxy.address, clientId: "someone" });
  await admin.listTopics();
  await admin.listGroups();
  const heads = proxy.output().match(/^\d.*/gm)!;
  expect(heads[0]).toMatch(
    /^\d\d:\d\d:\d\d\.\d{3} {2}ApiVersions v\d+ {2}someone {2}#\d+ {2}\d+\.\d ms {2}127\.0\.0\.1:\d+ → 127/,
  );
  expect(heads.every((line) => /ApiVersions|Metadata/.test(line))).toBe(true);
  expect(proxy.output()).toMatch(/… \(\d+ more\)/);
});

const passwords = { admin: "first-secret", alice: "second-secret", keystore: "third-secret" };

test("no password, token or key is shown, whatever is done with them", async () => {
  const login = "org.apache.kafka.common.security.plain.PlainLoginModule";
  const broker: RunningBroker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${login} required user_admin="${passwords.admin}";`, "PLAIN,SCRAM-SHA-256"),
      "delegation.token.secret.key": "something",
    },
  });
  try {
    const proxy = await sniff(broker.bootstrap, "--json");
    const connection = { bootstrapServers: proxy.address };
    await using admin = new Admin({
      ...connection,
      sasl: { mechanism: "PLAIN", username: "admin", password: passwords.admin },
    });
    await admin.setUserPasswords([{ name: "alice", mechanism: "SCRAM-SHA-256", password: passwords.alice }]);
    await using alice = new Admin({
      ...connection,
      sasl: { mechanism: "SCRAM-SHA-256", username: "alice", password: passwords.alice },
    });
    const token = await alice.createToken();
    const changes = [
      { name: "listener.name.x.ssl.keystore.password", operation: "set", value: passwords.keystore },
      { name: "log.cleaner.threads", operation: "set", value: "2" },
    ] as const;
    await admin.alterConfigs([{ type: "broker", name: "1", changes }]).catch(() => {});
    await admin.describeConfigs([{ type: "broker", name: "1" }]);
    const text = proxy.output();
    for (const api of [
      "SaslAuthenticate",
      "AlterUserScramCredentials",
      "CreateDelegationToken",
      "IncrementalAlterConfigs",
    ])
      expect(text).toContain(`"api":"${api}"`);
    expect(text).toContain('{"name":"log.cleaner.threads","configOperation":0,"value":"2"}');
    const secrets = [...Object.values(passwords), token.hmac];
    for (const secret of secrets) {
      const bytes = Buffer.from(secret as string | Buffer);
      for (const form of ["utf8", "base64", "hex"] as const) expect(text).not.toContain(bytes.toString(form));
    }
    // With the mechanism PLAIN, a client sends the user name and the password in one text. The output must not contain this text either.
    expect(text).not.toContain(Buffer.from(`\0admin\0${passwords.admin}`).toString("base64"));
    expect(text).toContain('"authBytes":"(hidden)"');
  } finally {
    await broker.close();
  }
});

test("what is not Kafka's protocol is told and closed; others go on", async () => {
  const proxy = await sniff(cluster.bootstrap.split(",")[0]!);
  const [host, port] = proxy.address.split(":");
  const socket = connect({ host: host!, port: Number(port) });
  socket.write(Buffer.from("160301020001000001fc0303", "hex"));
  await new Promise((resolve) => socket.once("close", resolve).resume());
  const problem = "this is not Kafka's protocol, or it is encrypted; connect to the proxy without TLS";
  await expect.poll(() => proxy.errors()).toContain(problem);
  await using admin = new Admin({ bootstrapServers: proxy.address });
  expect((await admin.describeCluster()).nodes).toHaveLength(3);
});

test("a cluster that speaks TLS: the proxy does, clients need not", { timeout: 30_000 }, async () => {
  const issuer = await authority();
  const { certificateChain, privateKey } = await issuer.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sniff-"));
  const broker = await startBroker({
    storage: "memory",
    properties: {
      listeners: "SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
      "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT",
      "security.inter.broker.protocol": "SSL",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.certificate.chain": certificateChain,
      "ssl.keystore.key": privateKey,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": issuer.certificateChain,
    },
  });
  try {
    const config = join(folder, "client.properties");
    writeFileSync(join(folder, "authority.pem"), issuer.certificateChain);
    const lines = [
      "security.protocol=SSL",
      "ssl.truststore.type=PEM",
      `ssl.truststore.location=${folder}/authority.pem`,
    ];
    writeFileSync(config, lines.join("\n"));
    const proxy = await sniff(broker.bootstrap, "--command-config", config, "--api", "CreateTopics");
    await using admin = new Admin({ bootstrapServers: proxy.address });
    await admin.createTopic({ name: "orders" });
    expect(proxy.output()).toContain('"name":"orders"');
  } finally {
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

test("wrong arguments", async () => {
  const failed = async (...args: string[]): Promise<string> => {
    const { code, error } = await runBlumWith({}, "sniff", ...args);
    expect(code).toBe(2);
    return error;
  };
  expect(await failed("--to", "x")).toContain("--to x is not an address\n      write it as --to 127.0.0.1:9092");
  expect(await failed("--to", ":1", "--api", "OffsetCommits")).toContain("did you mean OffsetCommit?");
  expect(await failed()).toContain("--to <host:port>");
});
