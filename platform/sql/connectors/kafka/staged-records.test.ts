import { Producer, type ProducerRecord } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { openDiskStore } from "@blumfeld/state";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { liveKeys, StagedRecords } from "./staged-records.ts";

test("the keys to delete are all found, however little memory there is", async () => {
  async function* records() {
    for (const [key, value] of ["a1", "b1", "a2", "b", "c1"])
      yield { partition: 0, key: Buffer.from(key!), value: value ?? null };
  }
  const keysWith = async (bytesMax: number) => {
    let keys = "";
    for await (const { key } of liveKeys(records(), bytesMax)) keys += key;
    return keys;
  };
  expect([await keysWith(134), await keysWith(133)]).toEqual(["ac", "abac"]);
});

test.each([
  ["memory", 1],
  ["disk", 3 * 2 ** 20],
])("rows that are staged in %s replace the old ones", async (place, valueBytes) => {
  await using cluster = await startCluster();
  const { bootstrapServers } = cluster;
  const topic = "totals";
  await cluster.admin().createTopic({ name: topic, partitions: 2 });
  const store = openDiskStore("staged", { disk: new MemoryDisk() });
  const options = { topics: [topic], properties: new Map([["bootstrap.servers", bootstrapServers]]) };
  const staged = new StagedRecords(options as never, { scratch: () => store });
  expect(await staged.hasOldRecords()).toBe(false);
  await using producer = new Producer({ bootstrapServers });
  const long = "l".repeat(2000);
  await producer.send(["kept", "gone", "deleted", long].map((key) => ({ topic, key, value: "0" })));
  expect(await staged.hasOldRecords()).toBe(true);

  const changes = { deleted: ["1", null], kept: ["1", "2"], passing: ["1", null], [long]: ["3"], new: ["4"] };
  for (const [key, values] of Object.entries(changes))
    for (const value of values)
      staged.add({ topic, key: Buffer.from(key), value: value === null ? null : Buffer.alloc(valueBytes, value) });
  const sent: ProducerRecord[] = [];
  await staged.publish({ send: (record) => void sent.push(record), room: () => null });
  const start = (bytes: unknown, length: number) => Buffer.from(bytes as Uint8Array).toString("utf8", 0, length);
  const texts = sent.map(({ key, value }) => `${start(key, 7)} ${value === null ? "-" : start(value, 1)}`);
  expect(texts.sort()).toEqual(["deleted -", "gone -", "kept 2", "lllllll 3", "new 4"]);
  expect([...store.range()].length > 0).toBe(place === "disk");
  await store.close();
});
