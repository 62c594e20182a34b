import { mebibyte } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { failAtDamage } from "../backup/index.ts";
import { batchOf, WrittenBackup, withFlippedBit } from "../test-support/written-backup.ts";
import { checkedFiles } from "./file-check.ts";
import { type PlannedFile, readHistory } from "./history.ts";

test("files before the history are listed, and beyond the bound they are read only on request or suspicion", async () => {
  const backup = new WrittenBackup();
  for (const at of [0, 1, 2, 3]) await backup.add(at, [[batchOf(at, at)]]);
  const plan = await backup.plan(1);
  const whole = await readHistory(backup.store, plan, { atMs: 1, isChosen: true }, () => true, failAtDamage);
  const files = whole.files.slice(1).map((file) => ({ ...file, bytes: 256 * mebibyte }));
  const check = async (more = {}, atMs = 1, scanned: PlannedFile[] = []) => {
    const events: string[] = [];
    const found = await checkedFiles(
      backup.store,
      { ...plan, atMs },
      { ...whole, firstSequence: 1, files },
      new Set(scanned),
      {
        topics: new Set([0]),
        acceptsLoss: false,
        onDamage: ({ message }) => events.push(message.split(".backup ")[1]!),
        onProgress: (done, count) => events.push(`${done}/${count}`),
        ...more,
      },
    );
    return { events: events.join(), found };
  };
  const earlier = {
    sequence: 0,
    checkpointIndex: 0,
    hasTransactions: false,
    isUnread: true,
    bytes: (await backup.store.read("000001/0000000000.backup"))!.length,
  };
  await backup.change(0, withFlippedBit);
  expect([await check(), (await check({}, 1.5)).found.length]).toEqual([
    { events: "1/1", found: [earlier, files[0]] },
    3,
  ]);
  const all = { events: "1/2,has damaged records,2/2" };
  expect([await check({ checksAll: true }), await check({}, 1, files)]).toMatchObject([
    all,
    { events: "1/1,has damaged records" },
  ]);
  await backup.change(0, (bytes) => bytes.subarray(0, -1));
  expect([await check(), await check({ acceptsLoss: true })]).toMatchObject([all, { events: "1/1" }]);
  Object.assign(plan.topics[0]!.partitions[0]!, { startOffset: 1 });
  await backup.change(2, () => null);
  expect((await check({}, 1.5)).events).toBe("is missing,1/3,2/3,3/3,is missing");
});
