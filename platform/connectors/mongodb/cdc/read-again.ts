// MongoDB's part in reading one collection again. MongoDB keeps no snapshot for long, so the documents may be newer
// than the reading's position. That does no harm: all changes from the position on follow them.
//
// A *reading* is one such resync. Its steps are `hold` (hold back the collection's changes), `setSnapshotFilter` (drop
// the changes that the documents already contain), `begin` (send the truncate record, if any) and `add` (send a
// document).
import { RetriableError, type SourceRecord } from "@blumfeld/connect";
import { backoffMs, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { type MongoClient, MongoServerError, type Timestamp } from "mongodb";
import type { TableReading } from "../../cdc/resync/table-reading.ts";
import type { ChangeStreamFollower, Namespace } from "../base/change-stream-follower.ts";
import { mongoFailureClass } from "../base/failure-class.ts";
import { type DocumentRecords, offsetOf } from "./records.ts";

export interface ResyncParts {
  readonly client: MongoClient;
  readonly follower: ChangeStreamFollower;
  readonly records: DocumentRecords;
}

const pauseMsMin = 5;
const pauseMsMax = 500;
/** An extra wait, because the server gives a write its time a moment before queries can wait for that write. */
const settleMs = 100;
/** The errors of a query whose collection is dropped or renamed meanwhile. */
const goneCodes = new Set([26, 175]);

/**
 * Sends all documents of a collection again. Throws a RetriableError if the reading should begin again, because the
 * collection was dropped or renamed meanwhile, or MongoDB was unavailable.
 */
export async function readAgain(parts: ResyncParts, namespace: Namespace, reading: TableReading): Promise<void> {
  try {
    await read(parts, namespace, reading);
  } catch (error) {
    const isGone = error instanceof MongoServerError && goneCodes.has(Number(error.code));
    if (!isGone && mongoFailureClass(error) !== "unavailable") throw error;
    const { coll, db } = namespace;
    throw new RetriableError(`the reading of ${db}.${coll} begins again: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

/**
 * Takes the reading through its steps. Its position is a time of the server: the documents replace the changes before
 * that time, and the later changes are sent after them.
 */
async function read(parts: ResyncParts, namespace: Namespace, reading: TableReading): Promise<void> {
  const { client, follower, records } = parts;
  await waitForLogEnd(parts, reading.signal);
  reading.hold();
  const { localTime = new Date() } = await client.db("admin").command({ hello: 1 });
  // The position must be a whole second: a place in the log is a second and a counter within it (`source.ord`), and the
  // documents' records get the counter 0. So the server's next second is chosen, and this waits until it has begun.
  const nowMs = (localTime as Date).getTime();
  const timeMs = (Math.floor(nowMs / 1000) + 1) * 1000;
  await sleep(systemTimers, timeMs - nowMs + settleMs, reading.signal);
  reading.setSnapshotFilter((record, group) => {
    // A tombstone has no time, so that of the delete before it counts.
    const change = record.value === null ? group[group.indexOf(record) - 1]! : record;
    return timeOf(change) < timeMs;
  });
  const afterClusterTime = await waitForLogEnd(parts, reading.signal);
  const estimate = await client.db(namespace.db).collection(namespace.coll).estimatedDocumentCount();
  await reading.begin(records.ofReading(namespace, null, timeMs), estimate);
  for await (const documents of follower.documents(namespace, [], afterClusterTime))
    for (const document of documents) {
      // The second argument estimates the record's memory. A promise is returned if the queue is full.
      const room = reading.add(records.ofReading(namespace, document, timeMs), document.bytes.length * 2 + 1000);
      if (room !== null) await room;
    }
}

const timeOf = ({ value }: SourceRecord): number => Number((value as { source: { ts_ms: bigint } }).source.ts_ms);

/** Waits until the change stream is read up to the server's present time, and returns that time. */
async function waitForLogEnd({ client, follower }: ResyncParts, signal: AbortSignal): Promise<Timestamp> {
  const end: Timestamp = (await client.db("admin").command({ ping: 1 })).operationTime;
  for (let attempt = 0; ; attempt++) {
    signal.throwIfAborted();
    // A resume token has the time of its change: the second, and a counter within it.
    const { ord, sec } = offsetOf(follower.passedToken ?? "") as { readonly sec: number; readonly ord: number };
    if (sec > end.t || (sec === end.t && ord >= end.i)) return end;
    await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt), signal);
  }
}
