// Tests that MirrorMaker 2 and this project's `connect-mirror-maker` can continue each other's work with the same mm2.properties. `npm run check -- compat --
// connect-mirror` fetches MirrorMaker.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { remoteClusters, translatedOffsets } from "@blumfeld/connectors/mirror";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { type Subject, startSubject } from "../../../suites/client/subject.ts";
import type { Service } from "../runner/process.ts";
import { remoteGroup, startMirrorMaker } from "./mirror-makers.ts";
import { propertiesText } from "./workers.ts";

const minutes = 60_000;
const patience = { timeout: 2 * minutes, interval: 500 };
const group = "billing";

/** Returns the values of the topic's records in order, in a list for each partition. */
async function valuesOf(bootstrapServers: string, topic: string): Promise<string[][]> {
  await using consumer = new Consumer({ bootstrapServers, apiTimeoutMs: 5000 });
  await consumer.assignTopics([topic], "beginning");
  const values: string[][] = [];
  for await (const message of consumer.messages({ until: "end" })) {
    values[message.partition] ??= [];
    values[message.partition]!.push(message.valueText()!);
  }
  return values;
}

describe("mirrors between clusters", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-mirrors-"));
  const logFile = join(folder, "mirror.log");
  let east: Subject;
  let west: Subject;
  beforeAll(async () => {
    east = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
    west = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  });
  afterAll(async () => {
    await east.close();
    await west.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const propertiesFor = (topics: string, more: Readonly<Record<string, string>> = {}): string => {
    const file = join(folder, `${topics}.properties`);
    const copies = ["", "offset-syncs.topic.", "checkpoints.topic.", "heartbeats.topic."];
    const storages = ["config", "offset", "status"];
    writeFileSync(
      file,
      propertiesText({
        clusters: "east, west",
        "east.bootstrap.servers": east.bootstrap,
        "west.bootstrap.servers": west.bootstrap,
        "east->west.enabled": "true",
        "east->west.topics": `${topics}.*`,
        "west.scheduled.rebalance.max.delay.ms": 0,
        "east.scheduled.rebalance.max.delay.ms": 0,
        "tasks.max": 2,
        "refresh.topics.interval.seconds": 2,
        "refresh.groups.interval.seconds": 2,
        "emit.checkpoints.interval.seconds": 1,
        ...Object.fromEntries(copies.map((name) => [`${name}replication.factor`, 1])),
        ...Object.fromEntries(storages.map((name) => [`${name}.storage.replication.factor`, 1])),
        ...more,
      }),
    );
    return file;
  };

  async function produce(topic: string, from: number, count: number): Promise<void> {
    await using producer = new Producer({ bootstrapServers: east.bootstrap });
    const numbers = Array.from({ length: count }, (_, index) => from + index);
    await Promise.all(numbers.map((n) => producer.send({ topic, partition: n % 2, value: `${n}` })));
  }

  /** Commits offsets for the group as if it had read the first part of each partition. `part` is the size of this part: 1 is the whole partition. */
  async function commitPart(topic: string, part: number): Promise<void> {
    await using admin = new Admin({ bootstrapServers: east.bootstrap });
    const values = await valuesOf(east.bootstrap, topic);
    const offsets = values.map((ofPartition, partition) => {
      return { topic, partition, offset: Math.floor(ofPartition.length * part) };
    });
    await admin.alterGroupOffsets(group, offsets);
  }

  test("MirrorMaker 2 and this one go on where the other has stopped", { timeout: 12 * minutes }, async () => {
    const file = propertiesFor("orders");
    await using eastAdmin = new Admin({ bootstrapServers: east.bootstrap });
    await eastAdmin.createTopic({ name: "orders", partitions: 2 });
    // After a start, MirrorMaker 2 translates a group's offsets only if the group is near the end of the partitions. So let the group read everything before
    // each turn of MirrorMaker 2.
    const turns = [
      { kind: "java", part: 1 },
      { kind: "blumfeld", part: 0.8 },
      { kind: "java", part: 1 },
      { kind: "blumfeld", part: 0.9 },
    ] as const;
    for (const [turn, { kind, part }] of turns.entries()) {
      const turnName = `turn ${turn} (${kind})`;
      await produce("orders", turn * 1000, 1000);
      await commitPart("orders", part);
      const mirror = await startMirrorMaker(kind, file, logFile);
      try {
        const original = await valuesOf(east.bootstrap, "orders");
        await vi.waitFor(async () => {
          expect(mirror.exitCode(), readFileSync(logFile, "utf8").slice(-2000)).toBeUndefined();
          // The mirrored topic must have the same records as the original one: none is missing or repeated, and the order is the same.
          expect(await valuesOf(west.bootstrap, "east.orders"), `records of ${turnName}`).toEqual(original);
        }, patience);
        const committed = await eastAdmin.listGroupOffsets(group);
        const client = { bootstrapServers: west.bootstrap };
        await vi.waitFor(async () => {
          const checkpoints = await translatedOffsets("east", group, { client });
          const upstreams = checkpoints.map(({ partition, upstream }) => ({ partition, offset: upstream }));
          expect(upstreams, `checkpoints of ${turnName}: ${JSON.stringify(upstreams)}`).toEqual(
            committed.map(({ offset, partition }) => ({ partition, offset })),
          );
          // The original topic and its copy have the same offsets in this test. A translated offset may be lower than the original one, because the group then
          // only reads some records again. If it were higher, the group would miss records.
          for (const { downstream, upstream } of checkpoints) {
            expect(downstream).toBeLessThanOrEqual(upstream);
            expect(downstream).toBeGreaterThan(0);
          }
          const offsets = checkpoints.map(({ downstream, partition, topic }) => [`${topic}-${partition}`, downstream]);
          expect(await remoteGroup(west.bootstrap, "east", group), `RemoteClusterUtils after ${turnName}`).toEqual({
            upstream: ["east"],
            offsets: Object.fromEntries(offsets),
          });
        }, patience);
        // The flow from west to east mirrors no topics, but writes heartbeats into the cluster east. If these heartbeats are mirrored to west, the flow from
        // east to west works.
        await vi.waitFor(async () => {
          const [cluster] = await remoteClusters({ client });
          expect(cluster).toMatchObject({ source: "east", topics: 1 });
          expect(Date.now() - cluster!.heartbeatMs!).toBeLessThan(10_000);
        }, patience);
      } finally {
        expect(await mirror.stop()).toMatchObject({ killed: false });
      }
    }
  });

  test("two nodes share a flow, and one goes on alone", { timeout: 6 * minutes }, async () => {
    const file = propertiesFor("parts", {
      "dedicated.mode.enable.internal.rest": "true",
      listeners: "http://127.0.0.1:0",
      "west.exactly.once.source.support": "enabled",
      "east.consumer.isolation.level": "read_committed",
      "west.session.timeout.ms": "6000",
      "west.heartbeat.interval.ms": "1000",
    });
    await using eastAdmin = new Admin({ bootstrapServers: east.bootstrap });
    await eastAdmin.createTopic({ name: "parts", partitions: 2 });
    const nodes: Service[] = [];
    try {
      for (const name of ["one", "two"])
        nodes.push(await startMirrorMaker("blumfeld", file, join(folder, `${name}.log`)));
      for (let round = 0; round < 3; round++) {
        await produce("parts", round * 1000, 1000);
        if (round === 1) await nodes.shift()!.kill();
        const original = await valuesOf(east.bootstrap, "parts");
        await vi.waitFor(async () => {
          // Read only records of committed transactions. None of them may be there twice, although one of the nodes was killed.
          const options = { isolationLevel: "read_committed", apiTimeoutMs: 5000 } as const;
          await using consumer = new Consumer({ bootstrapServers: west.bootstrap, ...options });
          await consumer.assignTopics(["east.parts"], "beginning");
          const values: string[][] = [[], []];
          for await (const message of consumer.messages({ until: "end" }))
            values[message.partition]!.push(message.valueText()!);
          expect(values).toEqual(original);
        }, patience);
      }
    } finally {
      for (const node of nodes) expect(await node.stop()).toMatchObject({ killed: false });
    }
  });
});
