import { mebibyte } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { fingerprintOf } from "../base/index.ts";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { lastBatches } from "./standby-sink.ts";

test(
  "each leader is told the start once, and a failed append makes the end unknown",
  withFakes(async ({ follow, source, target }) => {
    const log = source.write("a", 3);
    const { follower } = await follow();
    const cursor = follower.cursors[0]!;
    const starts: unknown[] = [];
    intercept(target, ApiKey.Produce, ({ topicData }, send) => {
      starts.push(topicData[0]!.partitionData[0]!.copy?.logStartOffset);
      return send();
    });
    const told = async () => {
      await target.refresh();
      await follower.copy(1, true);
      return starts.splice(0);
    };
    target.logOf("a").epoch++;
    expect(await told()).toEqual([]);
    log.start = 1;
    expect([await told(), await told()]).toEqual([[1], []]);
    target.logOf("a").epoch++;
    expect(await told()).toEqual([1]);
    source.write("a").start = 2;
    expect([await told(), cursor.lastBatch?.[0]]).toEqual([[2], 3]);
    log.start = 3;
    target.faults.append = "FENCED_STATE_EPOCH";
    await told();
    expect(cursor).toMatchObject({
      endOffset: -1,
      failure: {
        sinceMs: target.clock.monotonicMs(),
        error: { retriable: true, message: expect.stringContaining("In the standby, a-0") },
      },
    });
    for (const [action, code] of [
      ["append", "INVALID_REQUEST"],
      ["fetch", refusal],
    ] as const) {
      target.faults = { [action]: code };
      expect([await told(), cursor]).toMatchObject([
        [-1],
        { endOffset: -1, failure: { error: { code, retriable: false } } },
      ]);
    }
    target.faults = {};
    expect(await told()).toEqual([-1, 3]);
    target.write("a");
    source.write("a", 2);
    expect([await told(), cursor.endOffset, cursor.failure]).toEqual([[3], -1, null]);
    source.write("a", 2).start = 8;
    await told();
    expect(target.logOf("a")).toMatchObject({ start: 8, end: 8 });
  }),
);

test(
  "withheld slices are sent in order, in requests of about 4 MiB",
  withFakes(async ({ follow, source, target }) => {
    source.add("a", { partitions: 3 });
    const { follower } = await follow();
    const requests: string[] = [];
    intercept(target, ApiKey.Produce, async ({ topicData }) => {
      const rows = topicData[0]!.partitionData;
      requests.push(rows.map(({ index }) => index).join());
      return {
        responses: [
          {
            name: "a",
            partitionResponses: rows.map(({ copy, index }) => ({
              index,
              errorCode: 0,
              baseOffset: index === 1 ? 9 : Number(copy!.endOffset) + 1,
            })),
          },
        ],
      };
    });
    const slices = [0, 1].map((at) => ({
      startOffset: at,
      endOffset: at + 1,
      bytes: Buffer.allocUnsafe(2 * mebibyte),
    }));
    const cursors = follower.cursors.map((cursor) => Object.assign(cursor, { endOffset: 3, withheldCount: 3 }));
    expect(await follower.sink.appendWithheld(new Map([[cursors[0]!, []]]))).toBe(true);
    expect(await follower.sink.appendWithheld(new Map(cursors.map((cursor) => [cursor, slices])))).toBe(false);
    expect([requests, cursors.map(({ storedEnd }) => storedEnd)]).toEqual([
      ["0,1", "2,0", "2"],
      [2, -1, 2],
    ]);
  }),
);

test(
  "last batches are asked for again, with more room if a part of one has come",
  withFakes(async ({ target }) => {
    const asked: string[] = [];
    let records = Buffer.alloc(0);
    vi.spyOn(target, "fetch").mockImplementation(async (items) => {
      asked.push(`${items.length}x${items[0]!.bytesMax / 1024}`);
      return new Map(items.map((item) => [item, { records, leaderEpoch: 0 }]));
    });
    const items = Array.from({ length: 9 }, (_, partition) => ({ topic: "a", partition, endOffset: partition }));
    expect([...(await lastBatches(target, items.slice(0, 3))).values()]).toEqual([null, null, null]);
    records = Buffer.of(0);
    await lastBatches(target, items);
    expect(asked.join(" ")).toBe("2x16 1x16 8x16 7x32 6x64 5x128 4x256 3x512 2x1024 1x1024");
  }),
);

test(
  "only a log with an unknown end is located, with its last batch if it still has that",
  withFakes(async ({ follow, source, target }) => {
    for (const name of ["full", "emptied"]) source.write(name, 3);
    source.add("known");
    const { cursors, sink } = (await follow()).follower;
    target.logOf("emptied").start = 3;
    target.faults["append known"] = refusal;
    for (const cursor of cursors.slice(0, 2)) cursor.forgetEnd();
    await sink.locate(cursors);
    expect(cursors).toMatchObject([
      { endOffset: 3, lastBatch: fingerprintOf(source.logOf("full").batches[2]!) },
      { endOffset: 3, lastBatch: null },
      { endOffset: 0, failure: null },
    ]);
  }),
);
