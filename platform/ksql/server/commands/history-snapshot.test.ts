// A server that starts from a snapshot has the same history as one that has applied every command.
import { Admin, Producer } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test, vi } from "vitest";
import type { Command, StoredSource } from "../../catalog/command.ts";
import { CommandLog } from "./command-log.ts";
import { History } from "./history.ts";

const topic = "commands";
const source = (name: string) =>
  ({ name, topic: name, columns: [{ name: "N", type: "ARRAY<DECIMAL(4, 2)>" }] }) as unknown as StoredSource;
const query = (id: string) => ({ id, sources: ["A"], sink: "B", partitions: {}, properties: {}, defaults: {} });
const commands: Omit<Command, "statement">[] = [
  { type: { name: "T", type: "STRUCT<`a` INTEGER>" }, user: "ana" },
  { source: source("A"), user: "ana", endsService: true },
  { source: source("B"), query: query("CSAS_B_9000") },
  { query: query("KEPT"), terminate: ["CSAS_B_9000"] },
  { resume: ["KEPT"], skip: "A-0@5", dropType: "T" },
  { query: query("NEW"), pause: ["KEPT"], rebuild: { kind: "begin", replaces: "KEPT", isStaged: true } },
  ...Array.from({ length: 600 }, (_, at) => ({ system: { "ksql.streams.num.stream.threads": String(at) } })),
];

test("a start applies only what follows the snapshot, and all commands if that is damaged", async () => {
  await using cluster = await startCluster();
  await using admin = new Admin(cluster.clientOptions);
  await using producer = new Producer(cluster.clientOptions);
  await admin.createTopics([{ name: topic, partitions: 1 }]);
  const send = (records: object[]) => producer.send(records.map((each) => ({ topic, value: JSON.stringify(each) })));
  const end = async () => (await admin.listOffsets([{ topic, partition: 0, spec: "latest" }]))[0]!.offset;
  await send(
    commands.map((command, at) => ({
      version: 2,
      after: at - 1,
      id: `${at % 9}`,
      command: { statement: "", ...command },
    })),
  );
  const first = new CommandLog(cluster.clientOptions, topic);
  await first.start();
  expect(first.history.queryNumber).toBe(9001);
  // A snapshot that is on its way is not written again.
  first.keepSnapshots();
  first.keepSnapshots();
  await expect.poll(end).toBe(607);
  // A server that keeps running writes the next snapshot after 250 commands.
  await send(
    Array.from({ length: 250 }, (_, at) => ({ version: 1, after: at === 0 ? 605 : 606 + at, id: "", command: null })),
  );
  await expect.poll(end).toBe(858);
  await first.append("later", { statement: "", source: source("C") }, first.history.last);
  await first.close();
  expect(await end()).toBe(859);
  const appliedAtStart = async (): Promise<number> => {
    using add = vi.spyOn(History.prototype, "add");
    const later = new CommandLog(cluster.clientOptions, topic);
    await later.start();
    await later.close();
    expect(later.history).toEqual(first.history);
    return add.mock.calls.length;
  };
  expect(await appliedAtStart()).toBe(2);
  await send([{ version: 1, after: -1, command: null, snapshot: "damaged" }]);
  expect(await appliedAtStart()).toBe(860);
});
