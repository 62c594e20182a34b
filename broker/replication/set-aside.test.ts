// Tests that a follower keeps a copy of the records that it truncates after an unclean election.
import { electionType, electLeaders } from "@blumfeld/core/controller";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { silentLogger } from "@blumfeld/host/logging";
import { afterEach, beforeEach, expect, test } from "vitest";
import { DataCluster, until } from "../test-support/data-cluster.ts";
import { SetAside } from "./set-aside.ts";

let cluster: DataCluster;

beforeEach(async () => {
  cluster = await DataCluster.start({ brokerCount: 2 });
  cluster.createTopic("t", [[1, 2]]);
});
afterEach(() => cluster.stop());

async function produce(brokerId: number, ...values: string[]): Promise<void> {
  const client = await cluster.client(brokerId);
  for (const value of values) {
    const builder = new RecordBatchBuilder();
    builder.append(Date.now(), null, value);
    const topicData = [{ name: "t", partitionData: [{ index: 0, records: builder.build() }] }];
    const { responses } = await client.ask(ApiKey.Produce, 9, { acks: -1, timeoutMs: 20_000, topicData });
    expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
  }
}

/** The files that broker 1 has set aside, oldest first. */
function copies(): Buffer[] {
  const { disk } = cluster.node(1);
  const { directory } = cluster.log(1, "t");
  const names = disk.listDirectory(directory).map(({ name }) => name);
  const own = names.filter((name) => name.startsWith("set-aside."));
  return own.sort().map((name) => disk.readFile(`${directory}/${name}`));
}

function setAsideWith(bytesMax: number, startMs = 1_000_000_000): SetAside {
  let nowMs = startMs;
  const { disk } = cluster.node(1);
  return new SetAside({ disk, logger: silentLogger, wallMs: () => nowMs++, bytesMax: () => bytesMax });
}

test("the records that only the old leader had are in a file, byte for byte", async () => {
  await produce(1, "on both");
  const sharedBytes = cluster.bytes(1, "t").length;
  cluster.kill(2);
  await produce(1, "only on one", "this too");
  const lost = Buffer.from(cluster.bytes(1, "t").subarray(sharedBytes));
  cluster.kill(1);
  await cluster.restart(2);
  cluster.decide((context) => electLeaders(context, electionType.unclean, null));
  await until("the election", () => cluster.partition(2, "t").isLeader);
  await produce(2, "of the new leader");
  await cluster.restart(1);
  await until("the old leader's return", () => cluster.partition(2, "t").isr.length === 2);
  expect(cluster.bytes(1, "t").equals(cluster.bytes(2, "t"))).toBe(true);
  expect(copies()).toEqual([lost]);
});

test("a copy ends at the last whole batch within the bound, and none is made without room for one", async () => {
  await produce(1, "a", "b", "c");
  const all = cluster.bytes(1, "t");
  const batchBytes = all.length / 3;
  expect(await setAsideWith(batchBytes - 1).save(cluster.log(1, "t"), 0)).toBeNull();
  expect(await setAsideWith(2 * batchBytes + 5).save(cluster.log(1, "t"), 0)).toMatchObject({ endOffset: 2 });
  expect(copies()).toEqual([all.subarray(0, 2 * batchBytes)]);
});

test("the oldest files make room, also those from before a restart", async () => {
  await produce(1, "a", "b", "c");
  const log = cluster.log(1, "t");
  const batchBytes = cluster.bytes(1, "t").length / 3;
  const roomForTwo = 128 * 1024;
  await setAsideWith(roomForTwo).save(log, 0);
  const restarted = setAsideWith(roomForTwo, 2_000_000_000);
  await Promise.all([restarted.save(log, 1), restarted.save(log, 2)]);
  expect(copies().map(({ length }) => length / batchBytes)).toEqual([2, 1]);
  expect(await restarted.save(log, 0), "those of the last hour stay").toBeNull();
  expect(copies()).toHaveLength(2);
});
