// Where a stream of records begins: as its request asks, or where an earlier stream has ended. The place is a text such as `0:124,1:57`: for each partition the
// offset of the next record. Clients send it back as it is.
import type { Assignment, StartAt } from "@blumfeld/client";
import { HttpError } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";
import { timeIn } from "../base/time-text.ts";

const form = /^\d{1,10}:\d{1,16}(,\d{1,10}:\d{1,16})*$/;

/** The text for these positions, such as `0:124,1:57`: for each partition the offset of the next record. */
export const placeText = (next: ReadonlyMap<number, number>): string =>
  [...next].map(([partition, offset]) => `${partition}:${offset}`).join(",");

/** Converts a text such as `0:124,1:57` to the offset of the next record for each partition. Throws an HttpError 400 if the text has another form. */
function parsePlace(text: string): ReadonlyMap<number, number> {
  if (!form.test(text)) throw new HttpError(400, `${text.slice(0, 60)} is not a valid position, such as 0:124,1:57`);
  return new Map(text.split(",").map((part) => part.split(":").map(Number) as [number, number]));
}

/** Parses where a stream of records begins: `beginning`, `end`, an offset, or a time such as 2026-01-01T00:00:00Z. */
function startOf(text: string): StartAt {
  if (text === "beginning" || text === "end") return text;
  if (/^\d{1,16}$/.test(text)) return Number(text);
  const timestamp = timeIn(text);
  if (timestamp === null)
    throw new HttpError(400, `from is ${text.slice(0, 60)}; it may be beginning, end, an offset or a time`);
  return { timestamp };
}

/**
 * `lastPlace`: where the client's earlier stream has ended; null if there was none. It takes precedence over `from` in the query. A stream of all partitions
 * names each of them in its place. So a partition after those in the place was added later, and is read from its beginning.
 */
export function assignmentsFor(
  topic: string,
  partitionCount: number,
  query: URLSearchParams,
  lastPlace: string | null,
): readonly Assignment[] {
  const known = lastPlace === null || lastPlace === "" ? new Map<number, number>() : parsePlace(lastPlace);
  const from = startOf(query.get("from") ?? "end");
  const wanted = query.get("partitions");
  const partitions =
    wanted === null ? Array.from({ length: partitionCount }, (_, id) => id) : wanted.split(",").map(Number);
  const strange = partitions.find((id) => !Number.isInteger(id) || id < 0 || id >= partitionCount);
  if (strange !== undefined) throw new HttpError(404, `The topic has partitions from 0 to ${partitionCount - 1}`);
  if (partitions.length > restLimits.streamPartitionsMax)
    throw new HttpError(
      400,
      `A stream reads up to ${restLimits.streamPartitionsMax} partitions: choose some with partitions=0,1`,
    );
  const wasOfAll = wanted === null && known.size > 0 && [...known.keys()].every((id) => id < known.size);
  const other = wasOfAll ? "beginning" : from;
  return [...new Set(partitions)].map((partition) => ({ topic, partition, startAt: known.get(partition) ?? other }));
}
