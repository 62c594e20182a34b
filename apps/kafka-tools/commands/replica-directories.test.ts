// Tests log directories with Kafka's tools and the admin client: moves replicas between them, requests a directory for replicas that do not exist yet, and
// excludes cordoned directories (KIP-113, KIP-1066). Texts and error codes are those of Apache Kafka 4.3.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { WireConnection } from "@blumfeld/testing/support/wire";
import { configureNode, formatStorage, parseReleaseVersion, type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-directories-"));
const one = join(folder, "one");
const two = join(folder, "two");
/** No periodic heartbeat comes while a test waits for something. */
const rareHeartbeats = { "broker.heartbeat.interval.ms": 600_000, "broker.session.timeout.ms": 1_800_000 };
let broker: RunningBroker;
let admin: Admin;
beforeAll(async () => {
  broker = await startBroker({ port: 0, properties: { "log.dirs": `${one},${two}`, ...rareHeartbeats } });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
});
afterAll(async () => {
  await admin.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function reassign(...args: string[]): Promise<string> {
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  const { code, error, out } = await runBlumWith({ environment }, "kafka-reassign-partitions", ...args);
  expect([code, code === 0 ? "" : error]).toEqual([0, ""]);
  return out;
}

async function directoryOf(topic: string, partition = 0): Promise<string[]> {
  const described = await admin.describeLogDirs();
  return described
    .filter(({ replicas }) => replicas.some((replica) => replica.topic === topic && replica.partition === partition))
    .map(({ path }) => path);
}

function fileOf(topic: string, path: string): string {
  const file = join(folder, `${topic}.json`);
  const partitions = [{ topic, partition: 0, replicas: [1], log_dirs: [path] }];
  writeFileSync(file, JSON.stringify({ version: 1, partitions }));
  return file;
}

async function cordon(value: string, by = admin): Promise<string | null> {
  const changes = [{ name: "cordoned.log.dirs", operation: "set" as const, value }];
  const [altered] = await by.alterConfigs([{ type: "broker", name: "1", changes }]);
  return altered!.error?.code ?? null;
}

test("kafka-reassign-partitions moves replicas to their log_dirs, and says where they were", async () => {
  await admin.createTopic({ name: "moved", partitions: 1 });
  const [from] = await directoryOf("moved");
  const to = from === one ? two : one;
  const file = fileOf("moved", to);
  const throttle = ["--replica-alter-log-dirs-throttle", "5000000"];
  const begun = await reassign("--execute", "--reassignment-json-file", file, ...throttle);
  expect(begun).toContain(`"log_dirs":[${JSON.stringify(from)}]`);
  expect(begun).toContain("The replica-alter-dir throttle limit was set to 5000000 B/s");
  expect(begun).toContain(`Successfully started moving log directory to ${to} for replica moved-0 with broker 1`);
  await expect.poll(() => directoryOf("moved")).toEqual([to]);
  expect(await reassign("--verify", "--reassignment-json-file", file)).toContain(
    "Reassignment of replica moved-0-1 completed successfully.",
  );
  expect(broker.settings.get("replica.alter.log.dirs.io.max.bytes.per.second")).toBe(Number.MAX_SAFE_INTEGER);
});

test("a replica that is not here yet is made where it was wished for", async () => {
  const moves = [one, one, two, two, one].map((path, partition) => ({ topic: "later", partition, brokerId: 1, path }));
  for (const { error } of await admin.moveReplicas(moves)) expect(error?.code).toBe("REPLICA_NOT_AVAILABLE");
  await admin.createTopic({ name: "later", partitions: moves.length });
  for (const { partition, path } of moves) await expect.poll(() => directoryOf("later", partition)).toEqual([path]);
});

test("a cordoned directory gets no replica, and the admin client and the gauges show it", async () => {
  await admin.createTopic({ name: "before", partitions: 1 });
  const [here] = await directoryOf("before");
  const other = here === one ? two : one;
  expect(await cordon(join(folder, "three"))).toBe("INVALID_REQUEST");
  expect(await cordon(`*,${other}`)).toBe("INVALID_REQUEST");
  expect(await cordon(other)).toBeNull();
  await expect
    .poll(async () => (await admin.describeLogDirs()).filter(({ isCordoned }) => isCordoned).map(({ path }) => path))
    .toEqual([other]);
  const metrics = await broker.metrics();
  expect(metrics).toMatch(/^kafka_log_logmanager_cordonedlogdirectorycount 1$/m);
  expect(metrics).toContain(`kafka_log_logmanager_logdirectorycordoned{logDirectory=${JSON.stringify(other)}} 1`);
  expect(metrics).toContain(`kafka_log_logmanager_logdirectorycordoned{logDirectory=${JSON.stringify(here)}} 0`);
  await admin.createTopic({ name: "after", partitions: 8 });
  for (let partition = 0; partition < 8; partition++)
    await expect.poll(() => directoryOf("after", partition)).toEqual([here]);
  const [refused] = await admin.moveReplicas([{ topic: "before", partition: 0, brokerId: 1, path: other }]);
  expect(refused!.error?.code).toBe("INVALID_REPLICA_ASSIGNMENT");
  // Cordon all directories. The broker tells the controller immediately instead of waiting for its next heartbeat.
  expect(await cordon("*")).toBeNull();
  await expect
    .poll(() =>
      admin.createTopic({ name: `none-${performance.now()}`, partitions: 1 }).then(
        () => "made",
        (error) => error.code,
      ),
    )
    .toBe("INVALID_REPLICATION_FACTOR");
  // A controller does not know which directories the brokers have. So for `cordoned.log.dirs` it refuses a directory's path, and accepts only `*`, which
  // cordons all directories, and the empty value, which cordons none.
  const controller = await WireConnection.open(broker.controllerPort);
  const through = async (value: string): Promise<number> => {
    const configs = [{ name: "cordoned.log.dirs", configOperation: 0, value }];
    const resources = [{ resourceType: 4, resourceName: "1", configs }];
    const answer = await controller.ask(ApiKey.IncrementalAlterConfigs, 1, { resources, validateOnly: false });
    return answer.responses[0]!.errorCode;
  };
  expect([await through(one), await through("*"), await through("")]).toEqual([ErrorCode.INVALID_CONFIG, 0, 0]);
  controller.destroy();
  await expect
    .poll(() =>
      admin.createTopic({ name: "again", partitions: 1 }).then(
        () => true,
        () => false,
      ),
    )
    .toBe(true);
});

test("before metadata.version 4.3-IV0 cordoned.log.dirs cannot be changed, and has no effect", async () => {
  const properties = { "log.dirs": join(folder, "older"), "cordoned.log.dirs": "*" };
  const plan = { clusterId: null, ignoreFormatted: false, metadataVersion: parseReleaseVersion("4.2") };
  formatStorage(configureNode({ port: 0, properties }).settings, plan);
  await using older = await startBroker({ port: 0, properties });
  await using client = new Admin({ bootstrapServers: older.bootstrap });
  await client.createTopic({ name: "made", partitions: 1 });
  expect(await cordon("", client)).toBe("INVALID_CONFIG");
  expect((await client.describeLogDirs()).map(({ isCordoned }) => isCordoned)).toEqual([false]);
});
