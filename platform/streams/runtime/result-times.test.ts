import { originalTimestampHeader } from "@blumfeld/client";
import { TimestampLimits } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { carriedTimeReader } from "../task/carried-time.ts";
import { TaskOutput } from "./task-output.ts";
import type { TaskRecord } from "./task-record.ts";

/** Writes a change, a result and a record to repartition, each with the time 9000. */
async function written(nowMs: number, hasHandler = false) {
  const sent: TaskRecord[] = [];
  const send = async (records: readonly unknown[]) => {
    sent.push(...(records as TaskRecord[]));
    return [];
  };
  const limits = new TimestampLimits({ aheadMsMaxOf: async () => 8100, wallMs: () => nowMs, warn() {} });
  const times = { limits, repartitionTopics: new Set(["between"]), hasHandler };
  const output = new TaskOutput(send, { countOf: async () => 1, onNone: () => [] }, null, times);
  const collector = output.collector(3, new Map());
  collector.log("changes", { key: Buffer.from("k"), value: null, timestamp: 9000, headers: [] });
  collector.send("out", "k", "v", 9000, [], Buffer.from("p"));
  collector.send("between", "k", "v", 9000, [], null);
  output.flush();
  await output.written();
  return sent.map((record) => ({ ...record, headers: record.headers ?? [], timestamp: record.timestamp! }));
}

test("after the clock has stepped back, results and changes get a time that their topics accept", async () => {
  expect(await written(900)).toMatchObject(Array(3).fill({ timestamp: 9000, headers: [] }));
  const headers = [{ key: originalTimestampHeader, value: Buffer.from("9000") }];
  expect(await written(899)).toMatchObject([
    { timestamp: 899, headers: [], partition: 3 },
    { timestamp: 899, headers, partitionKey: Buffer.from("p") },
    { timestamp: 899 },
  ]);
});

test("only the reader of the repartition topic gets the record's own time back", async () => {
  const records = await written(899);
  const times = [...records, { ...records[2]!, topic: "later" }].map(({ headers, timestamp, topic }) => {
    const header = (name: string) => headers.findLast(({ key }) => key === name)?.value;
    return carriedTimeReader(topic)({ header, headers, timestamp });
  });
  expect(times).toEqual([899, 899, 9000, 899]);
});

test("the program's handler still decides about the records of its output topics", async () => {
  expect((await written(899, true)).map(({ timestamp }) => timestamp)).toEqual([899, 9000, 899]);
});
