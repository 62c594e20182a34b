// A source continues only on a deployment that has its history. The double's times count its events.
import type { Position, SentMark } from "@blumfeld/connect";
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { type Document, Long, Timestamp } from "mongodb";
import { expect, test } from "vitest";
import { mongodbCdc } from "../index.ts";
import { MongodbDouble } from "../test-support/mongodb-double.ts";
import { isEarlierToken, lastEventField } from "./history-check.ts";

const tokenAt = (second: number): string => `820000000${second}00000001`;
const eventAt = (second: number): string => `${tokenAt(second)}2B042C0100`;
const lost = "restored or replaced";

/** Returns the first offset that a task stores after the time 5, or its failure. */
async function outcome(
  faultOf: MongodbDouble["faultOf"],
  stored: Position = {},
  settings = {},
  sent: SentMark | null = null,
): Promise<string> {
  await using server = await MongodbDouble.start();
  server.faultOf = faultOf;
  const config = { "mongodb.connection.string": server.uri, "topic.prefix": "m", ...settings };
  const offset = { resume_token: tokenAt(5), ...stored };
  const connector: typeof mongodbCdc = {
    ...mongodbCdc,
    startTask: (context) => mongodbCdc.startTask({ ...context, sentMark: () => sent }),
  };
  await using source = await startSource(connector, config, [{ partition: { server_id: "m" }, offset }]);
  try {
    for (;;) {
      const record = (await source.task.poll()).find(({ sourceOffset }) => sourceOffset.sec === 5);
      if (record !== undefined) return `continues ${record.sourceOffset[lastEventField]}`;
    }
  } catch (error) {
    return String(error);
  }
}

test.each([
  [5, 1, "continues"],
  [5, 0, "continues"],
  [5, 2, lost],
  [4, 1, lost],
])("an oplog with only the entry %i, %i: %s", async (t, i, expected) => {
  const ts = new Timestamp({ t, i });
  const oplog = ({ filter, find }: Document) => {
    if (find !== "oplog.rs") return null;
    const firstBatch = filter.ts?.$gte.greaterThan(ts) ? [] : [{ ts }];
    return { ok: 1, cursor: { id: Long.ZERO, ns: "local.oplog.rs", firstBatch } };
  };
  expect(await outcome(oplog)).toContain(expected);
});

/** The oplog is hidden, and the search for the last event gets this reply. */
const searched =
  (reply: Document) =>
  ({ find, pipeline }: Document) => {
    if (find === "oplog.rs") return { ok: 0, code: 13, errmsg: "not authorized" };
    return pipeline?.[0].$changeStream.startAtOperationTime === undefined ? null : reply;
  };
const batch = (...seconds: number[]) => ({
  ok: 1,
  cursor: {
    id: Long.ONE,
    nextBatch: seconds.map((second) => ({ _id: { _data: eventAt(second) } })),
    postBatchResumeToken: { _data: tokenAt(9) },
  },
});

test.each([
  ["is there", batch(3, 4), `continues .$${eventAt(3)}`],
  ["is missing before a later one", batch(4), lost],
  ["is missing in a quiet deployment", batch(), lost],
  ["is older than the oplog", { ok: 0, code: 286, errmsg: "gone" }, "continues"],
  ["cannot be searched", { ok: 0, code: 280, errmsg: "broken" }, "broken"],
])("without the oplog, the last event decides: it %s", async (_, reply, expected) => {
  expect(await outcome(searched(reply), { [lastEventField]: `.$${eventAt(3)}` })).toContain(expected);
});

test("an event's own token is searched too, and an event of another scope is not", async () => {
  expect(await outcome(searched(batch()), { resume_token: eventAt(5) })).toContain(lost);
  expect(await outcome(searched(batch()), { [lastEventField]: `shop.$${eventAt(3)}` })).toBe("continues undefined");
});

test("a source that only copies needs no position in the oplog", async () => {
  const cursor = { id: Long.ZERO, ns: "local.oplog.rs", firstBatch: [{ ts: new Timestamp({ t: 9, i: 1 }) }] };
  const oplog = ({ find }: Document) => (find === "oplog.rs" ? { ok: 1, cursor } : null);
  expect(await outcome(oplog, {}, { "snapshot.mode": "initial_only" })).toContain("continues");
});

test("the deployment must also have what a killed task has sent beyond the offset", async () => {
  const sent = { offset: { resume_token: eventAt(7) }, isExact: true };
  expect(await outcome(searched(batch(7)), {}, {}, sent)).toContain("continues");
  expect(await outcome(searched(batch(8)), {}, {}, sent)).toContain(lost);
});

test("tokens are ordered by their times", () => {
  const tokens = [tokenAt(4), eventAt(5), tokenAt(6), null];
  expect(tokens.map((token) => isEarlierToken(token, tokenAt(5)))).toEqual([true, false, false, false]);
  expect(isEarlierToken(tokenAt(5), null)).toBe(false);
});
