// Finds out whether a resume token belongs to the deployment's history. A token without an event is only a time, and a
// deployment that was restored or replaced continues there without an error.
import { type MongoClient, MongoServerError, Timestamp } from "mongodb";
import { mongoFailureClass } from "./failure-class.ts";

/** The offset's field for the last event that was read. The worker hides it from the offset that users see. */
export const lastEventField = "blumfeld.event";

/** Null for the token of a server that only imitates MongoDB. */
export function clusterTimeOf(token: string): bigint | null {
  const digits = /^82([\dA-F]{16})/i.exec(token)?.[1];
  return digits === undefined ? null : BigInt(`0x${digits}`);
}

/** False also if one of the tokens has no time. */
export function isEarlierToken(token: string | null, other: string | null): boolean {
  const time = clusterTimeOf(token ?? "");
  return time !== null && time < (clusterTimeOf(other ?? "") ?? 0n);
}

/** After its time, a token has its version and its type, which is 128 for an event. */
export const isEventToken = (token: string): boolean => /^82.{16}2B0[24]2C0100/i.test(token);

/** Whether the oplog has an entry at this time. Null if it cannot be read, as through a mongos or with few rights. */
export async function isInOplog(client: MongoClient, time: bigint): Promise<boolean | null> {
  const oplog = client.db("local").collection<{ ts: Timestamp }>("oplog.rs");
  const options = { projection: { ts: 1 }, readPreference: "primary", readConcern: { level: "local" } } as const;
  try {
    // The first token of a new stream lies one tick after the last entry.
    const next = await oplog.findOne({ ts: { $gte: new Timestamp(time - 1n) } }, options);
    if (next !== null) return next.ts.toBigInt() <= time;
    return (await oplog.findOne({}, options)) === null ? null : false;
  } catch (error) {
    if (error instanceof MongoServerError && mongoFailureClass(error) !== "unavailable") return null;
    throw error;
  }
}
