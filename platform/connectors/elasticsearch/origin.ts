// The field by which a truncate finds its documents: it says from which partition a document comes, and from which
// position in the database's log. So the tasks of a sink need not know of each other.
import { createHash } from "node:crypto";
import { RetriableError } from "@blumfeld/connect";
import type { TableChange } from "../base/copy-watch.ts";
import type { LogPosition } from "../base/log-position.ts";
import type { SearchClient } from "./search-client.ts";

export const originField = "__blumfeld_origin";
/** One request must end within `read.timeout.ms`. */
const deletedDocumentsMax = 1000;
const placeNames = ["place0", "place1", "place2"];
const names = ["partition", "log", "reading", ...placeNames];

/** All parts are numbers: a search for words does not find them, and an index without a mapping guesses their type. */
const numberOf = (...parts: readonly unknown[]): number =>
  createHash("sha256").update(parts.join("\n")).digest().readUIntBE(0, 6);
const partitionOf = ({ partition, table, topic }: TableChange): number => numberOf(topic, table, partition);
const logOf = ({ table, topic }: TableChange, { log }: LogPosition): number => numberOf(topic, table, log);

/** Makes the values of the field, as JSON. */
export class Origins {
  #last: { readonly name: string; readonly start: string } | null = null;

  /** `resyncId` is that of a truncate before the change, whose documents are not deleted yet. */
  of(change: TableChange, resyncId: string | null): string {
    const { partition, position, table, topic } = change;
    const name = `${topic} ${partition} ${table} ${position?.log} ${resyncId}`;
    if (this.#last?.name !== name)
      this.#last = {
        name,
        start: `{"partition":${partitionOf(change)}${resyncId ? `,"reading":${numberOf(resyncId)}` : ""}${position ? `,"log":${logOf(change, position)}` : ""}`,
      };
    return `${this.#last.start}${position?.place.map((number, at) => `,"${placeNames[at]}":${number}`).join("") ?? ""}}`;
  }
}

/**
 * Matches what came through the truncate's own partition before it, and documents from before the field was written.
 * A real truncate may be in only one partition, so it also matches all documents with an earlier position. That of
 * a reading does so only for the partitions that the topic had before it was created again, which no truncate reaches.
 */
function truncatedBy(truncate: TableChange, partitionCount: number, isDeferred: boolean): object {
  const { position, resyncId } = truncate;
  const is = (name: string, value: number | bigint): object => ({
    term: { [`${originField}.${name}`]: String(value) },
  });
  const should: object[] = [
    is("partition", partitionOf(truncate)),
    { bool: { must_not: { exists: { field: `${originField}.partition` } } } },
  ];
  if (position !== null) {
    const same = [is("log", logOf(truncate, position))];
    if (resyncId !== null) {
      const present = Array.from({ length: partitionCount }, (_, partition) => partitionOf({ ...truncate, partition }));
      same.push({ bool: { must_not: { terms: { [`${originField}.partition`]: present } } } });
    }
    for (const [at, number] of position.place.entries()) {
      should.push({
        bool: { filter: [...same, { range: { [`${originField}.${placeNames[at]}`]: { lt: String(number) } } }] },
      });
      same.push(is(placeNames[at]!, number));
    }
  }
  const later = isDeferred && { must_not: is("reading", numberOf(resyncId)) };
  return { bool: { should, minimum_should_match: 1, ...later } };
}

/** Declares the field. An index that does not index unknown fields would otherwise lose all documents in a truncate. */
export async function declareOrigin(client: SearchClient, index: string): Promise<void> {
  const properties = Object.fromEntries(names.map((name) => [name, { type: "long" }]));
  const answer = await call(client, "PUT", index, "_mapping", { properties: { [originField]: { properties } } });
  if (answer !== null && answer.acknowledged !== true)
    throw new RetriableError(`the index ${index} has not taken the field ${originField} yet`);
}

export async function deleteTruncated(
  client: SearchClient,
  index: string,
  truncate: TableChange,
  partitionCount: number,
  isDeferred: boolean,
): Promise<void> {
  const body = { query: truncatedBy(truncate, partitionCount, isDeferred), max_docs: deletedDocumentsMax };
  for (;;) {
    // A search finds only what a refresh has made visible.
    const refreshed = await call(client, "POST", index, "_refresh");
    if (refreshed === null) return;
    const answer = await call(client, "POST", index, "_delete_by_query?conflicts=proceed", body);
    if (answer === null) return;
    if (refreshed._shards?.failed !== 0 || answer.timed_out !== false || answer.failures?.length !== 0)
      throw new RetriableError(
        `the index ${index} has not deleted all documents of the truncated table ${truncate.table}`,
      );
    if (answer.total === 0) return;
  }
}

interface Answer {
  readonly acknowledged?: boolean;
  readonly _shards?: { readonly failed?: number };
  readonly timed_out?: boolean;
  readonly failures?: readonly unknown[];
  readonly total?: number;
}

/** Returns null if the index does not exist. */
async function call(
  client: SearchClient,
  method: string,
  index: string,
  action: string,
  body?: object,
): Promise<Answer | null> {
  const { status, text } = await client
    .request(method, `/${encodeURIComponent(index)}/${action}`, body && JSON.stringify(body))
    .catch((cause: Error) => Promise.reject(new RetriableError(cause.message, { cause })));
  if (status === 200 && text.trimStart().startsWith("{")) return JSON.parse(text) as Answer;
  if (status === 404 && text.includes("index_not_found_exception")) return null;
  const message = `truncate.enabled=true needs ${action} on the index ${index}, which has the status ${status}: ${text.slice(0, 500)}`;
  const isFinal =
    [400, 401, 403].includes(status) && /_exception/.test(text) && !/index_closed|cluster_block/.test(text);
  throw isFinal ? new Error(message) : new RetriableError(message);
}
