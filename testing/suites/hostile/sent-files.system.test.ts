// Tests peers that fetch records and never read the responses (docs/internals/design/hostile-inputs.md), with a broker
// that sends records from files without reading them into memory. When such a peer's connection ends, the broker must
// close the files that it was sending, also if they were deleted meanwhile.
import { mkdtempSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ApiKey, decodeResponseFrame, ErrorCode } from "@blumfeld/core/protocol";
import { afterAll, beforeAll, expect, test } from "vitest";
import { makeBatch, readBatches, type WireConnection } from "../../support/wire/index.ts";
import {
  createTopic,
  fetch,
  fetchRequest,
  produce,
  StallWatch,
  stallMsMax,
  startVictim,
  type Victim,
} from "./victim.ts";

const megabyte = 1_000_000;
const batchCount = 12;
const topic = "large";
const valueAt = (index: number): string => String(index).padEnd(megabyte, "x");
let folder: string;
let victim: Victim;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-sent-files-"));
  victim = await startVictim({ "log.segment.delete.delay.ms": 0 }, join(folder, "data"));
}, 30_000);
afterAll(async () => {
  await victim?.stop();
  rmSync(folder, { recursive: true });
});

async function fill(): Promise<void> {
  const setup = await victim.open();
  await createTopic(setup, topic, { "max.message.bytes": "1048588" });
  for (let index = 0; index < batchCount; index++)
    expect((await produce(setup, topic, 0, makeBatch([valueAt(index)]))).errorCode).toBe(0);
  setup.destroy();
}

async function deleteTopic(): Promise<void> {
  const setup = await victim.open();
  const answer = await setup.ask(ApiKey.DeleteTopics, 4, { topicNames: [topic], timeoutMs: 10_000 });
  expect(answer.responses[0]!.errorCode).toBe(ErrorCode.NONE);
  setup.destroy();
}

/** Opens connections that request all records of the topic and never read the responses. */
async function openGreedy(count: number): Promise<WireConnection[]> {
  const connections = await Promise.all(Array.from({ length: count }, () => victim.open()));
  for (const each of connections) {
    each.socket.pause();
    each.send(ApiKey.Fetch, 11, fetchRequest(topic, 0, 0, { maxBytes: 50 * megabyte }));
  }
  await victim.control.check(30);
  return connections;
}

/** The files that have no name any more but are still open in this process, in which the broker runs. Linux only. */
function deletedFilesOpen(): string[] {
  if (process.platform !== "linux") return [];
  const targets = readdirSync("/proc/self/fd").map((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      // The list also contains the descriptor through which the folder itself was read. That descriptor is closed already, so its link cannot be read.
      return "";
    }
  });
  return targets.filter((target) => target.startsWith(folder) && target.endsWith(" (deleted)"));
}

test("a slow reader gets all records of a topic that is deleted meanwhile; readers that vanish leave nothing open", async () => {
  await fill();
  const watch = new StallWatch();
  const greedy = await openGreedy(40);
  await victim.control.check();
  await deleteTopic();
  await expect.poll(() => readdirSync(join(folder, "data")).filter((name) => name.startsWith(topic))).toEqual([]);
  const [reader, ...others] = greedy;
  for (const [index, each] of others.entries()) {
    if (index % 2 === 0) each.destroy();
    else each.socket.resetAndDestroy();
  }
  await victim.control.check();
  expect(watch.stop()).toBeLessThan(stallMsMax);
  reader!.socket.resume();
  const answer = decodeResponseFrame(ApiKey.Fetch, 11, (await reader!.frame())!);
  const batches = readBatches(answer.responses[0]!.partitions[0]!.records);
  expect(batches.length).toBe(batchCount);
  for (const [index, { records }] of batches.entries())
    expect(records[0]!.value!.equals(Buffer.from(valueAt(index))), `record ${index}`).toBe(true);
  reader!.destroy();
  await expect.poll(deletedFilesOpen).toEqual([]);
}, 60_000);

test("readers that read nothing hold no memory for their answers", async () => {
  await fill();
  const before = process.memoryUsage().rss;
  const greedy = await openGreedy(40);
  await victim.control.check();
  // Together these connections have asked for half a gigabyte of records. The measured memory includes both ends of the connections, but not the sockets'
  // buffers.
  expect(process.memoryUsage().rss - before).toBeLessThan(200 * megabyte);
  const other = await victim.open();
  expect((await fetch(other, topic, 0, batchCount - 1, { maxBytes: 2 * megabyte })).records!.length).toBeGreaterThan(
    megabyte,
  );
  for (const each of [...greedy, other]) each.destroy();
  await deleteTopic();
  await expect.poll(deletedFilesOpen).toEqual([]);
}, 60_000);
