import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { checksumOf, type FileHeader } from "../backup/index.ts";
import { markerOf } from "../base/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { type Fakes, outage, withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { asCommit, batchOf, WrittenBackup, withFlippedBit } from "../test-support/written-backup.ts";
import { copyRecords, finishLogs, type RestoredLog } from "./copy-records.ts";

async function restoring(
  { target }: Fakes,
  files: Buffer[][],
  fields: Partial<RestoredLog> = {},
  header: Partial<FileHeader> = {},
) {
  const backup = new WrittenBackup();
  for (const batches of files) await backup.add(1, [batches], header);
  const plan = await backup.plan();
  target.add("orders").logs[0]!.end = fields.sentOffset ?? 0;
  await target.refresh();
  const log = {
    topic: "orders",
    partition: 0,
    follows: "",
    sentOffset: 0,
    ...plan.topics[0]!.partitions[0]!,
    ...fields,
  };
  const progress: number[] = [];
  const copy = (acceptsLoss = false) =>
    copyRecords(
      backup.store,
      target,
      { ...plan, files: plan.files.map((file) => ({ ...file, isUnread: true })) },
      new Map([["0-0", log]]),
      { acceptsLoss, onProgress: (done, total) => progress.push(done / total) },
    );
  return {
    backup,
    copy,
    log,
    progress,
    offsets: () => target.logOf("orders").batches.map(({ baseOffset }) => baseOffset),
  };
}

const plain = (...offsets: number[]) => offsets.map((offset) => batchOf(offset, 1));

test(
  "only the planned offsets are read and sent, and a log gets its planned start and end",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const { backup, copy, log, offsets, progress } = await restoring(
      fakes,
      [plain(0, 1), plain(2, 3), plain(5, 6), plain(7, 8)],
      { startOffset: 2, endOffset: 5 },
    );
    const read = vi.spyOn(backup.store, "read");
    expect([await copy(), offsets(), progress]).toEqual([[], [2, 3], [0.25, 0.5, 0.75, 1]]);
    expect(read.mock.calls.filter(([name]) => name.endsWith("0.backup"))).toHaveLength(1);
    await finishLogs(target, [log]);
    await finishLogs(target, [{ ...log, sentOffset: 5 }]);
    expect([target.logOf("orders").start, offsets()]).toEqual([2, [2, 3, 4]]);
  }),
);

test(
  "damage counts only in records that are still needed",
  withFakes(async (fakes) => {
    const { backup, copy, offsets } = await restoring(fakes, [plain(0), plain(1), plain(2, 3), plain(4), plain(5)], {
      sentOffset: 1,
      endOffset: 5,
    });
    for (const sequence of [0, 2, 4]) await backup.change(sequence, withFlippedBit);
    await backup.change(1, () => null);
    await expect(copy()).rejects.toThrow("1.backup is missing");
    expect([await copy(true), offsets()]).toEqual([
      [expect.stringContaining("1.backup is missing"), expect.stringContaining("2.backup has damaged")],
      [2, 4],
    ]);
  }),
);

test(
  "a request of which a part has arrived is completed, and lost records end the restore",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const { copy, log, offsets } = await restoring(fakes, [[...plain(0, 1), batchOf(2, 1, asCommit)]], {
      abortedOffsets: new Set([2]),
    });
    target.write("orders");
    await copy();
    expect([offsets(), markerOf(target.logOf("orders").batches[2]!)]).toEqual([[0, 1, 2], "abort"]);
    log.sentOffset = 0;
    target.faults.append = outage;
    target.healAfter(1);
    await copy();
    target.add("orders");
    log.sentOffset = 1;
    await expect(copy()).rejects.toThrow("orders-0 has lost restored records");
  }),
);

test(
  "a request has at most 960 KiB",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const value = "v".repeat(480 * 1024 - 72);
    const { copy } = await restoring(fakes, [
      [...[0, 1].map((offset) => batchAt(offset, { value }).buffer), ...plain(2, 3)],
    ]);
    const sizes: number[] = [];
    intercept(target, ApiKey.Produce, ({ topicData }, send) => {
      sizes.push(Buffer.concat(topicData[0]!.partitionData.flatMap(({ records }) => records as Buffer[])).length);
      return send();
    });
    await copy();
    expect(sizes).toEqual([960 * 1024, 144]);
  }),
);

test.each([{ startOffset: 1 }, { sentOffset: 1 }])(
  "a chunk is taken from its middle with %o, and a commit stays one",
  (fields) =>
    withFakes(async (fakes) => {
      const bytes = Buffer.concat([...plain(0, 1), batchOf(2, 1, asCommit)]);
      const chunks = [[0, 0, 3, bytes.length, checksumOf([bytes]), true] as const];
      const { copy, offsets } = await restoring(fakes, [[bytes]], { ...fields, endOffset: 3 }, { chunks });
      await copy();
      expect([offsets(), markerOf(fakes.target.logOf("orders").batches[1]!)]).toEqual([[1, 2], "commit"]);
    })(),
);

test(
  "a request that has overtaken its predecessor is sent again after that one",
  withFakes(async (fakes) => {
    const { copy, offsets } = await restoring(fakes, [plain(0), plain(1), plain(2)]);
    const expectedEnds: unknown[] = [];
    intercept(fakes.target, ApiKey.Produce, async ({ topicData }, send) => {
      expectedEnds.push(topicData[0]!.partitionData[0]!.copy?.endOffset);
      if (expectedEnds.length === 1) await fakes.wait(10);
      return send();
    });
    const copying = copy();
    await fakes.wait(5);
    expect(expectedEnds).toEqual([0, 1]);
    await copying;
    expect(offsets()).toEqual([0, 1, 2]);
  }),
);

test(
  "the memory of a large file is used again once its requests have ended",
  withFakes(async (fakes) => {
    const all = [0, 1, 2, 3, 4, 5, 6];
    const { backup, log, offsets } = await restoring(
      fakes,
      all.map((offset) => plain(offset)),
    );
    const plan = await backup.plan();
    const files = plan.files.map((file) => ({ ...file, otherBytes: 15 * 2 ** 20 }));
    const read = vi.spyOn(backup.store, "read");
    await copyRecords(backup.store, fakes.target, { ...plan, files }, new Map([["0-0", log]]), { acceptsLoss: false });
    expect([offsets(), new Set(read.mock.calls.map(([, , memory]) => memory)).size]).toEqual([all, 4]);
  }),
);
