// Downloads records as a file. The page first sends what it wants and gets a random name, with which it then fetches the file. So the filter never becomes a
// part of the URL. A file has all records that were asked for: if some cannot be read, the download fails.

import { isUtf8 } from "node:buffer";
import { type Clock, evictBeyond, type Random } from "@blumfeld/core/base";
import { csvCell } from "@blumfeld/operations/records/csv-cell";
import type { Download, DownloadRequest, Failure, Place } from "../../contract/index.ts";
import { badRequest, ConsoleError, notRead } from "../base/console-error.ts";
import type { Decoder } from "../decoding/decoder.ts";
import type { RawPart, RawRecord } from "../decoding/raw-record.ts";
import { RecordFilter } from "../filters/record-filter.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { browse } from "./browse.ts";
import { readRecord } from "./one-record.ts";
import { checkedRequest, type Reading } from "./records-answer.ts";
import { type Scope, type ScopedPartition, scopeOf } from "./scope.ts";
import { damagedReason, search } from "./search.ts";

interface Named {
  readonly request: DownloadRequest;
  readonly session: string;
  readonly userName: string | null;
  readonly fileName: string;
  readonly untilMs: number;
}

const keptMs = 60_000;
const namedMax = 100;
export const downloadTypes = { jsonl: "application/x-ndjson", csv: "text/csv; charset=utf-8" } as const;

export class Downloads {
  readonly #ports: { readonly clock: Clock; readonly random: Random };
  readonly #named = new Map<string, Named>();

  constructor(ports: { readonly clock: Clock; readonly random: Random }) {
    this.#ports = ports;
  }

  /** Rejects if a partition cannot be read now. The page can show this reason, but not the reason why the browser has failed to fetch the file. */
  async name(view: ClusterView, request: DownloadRequest, session: string, userName: string | null): Promise<Download> {
    if (!Object.hasOwn(downloadTypes, request.format))
      throw badRequest(`${request.format} is not a valid format`, "use jsonl or csv");
    checkedRequest({ ...request, limit: undefined });
    await wholeScope(view, request);
    const id = Buffer.from(this.#ports.random.bytes(16)).toString("hex");
    const fileName = `${request.topics.length === 1 ? request.topics[0]!.replace(/\W+/g, "-") : "records"}.${request.format}`;
    this.#named.set(id, { request, session, userName, fileName, untilMs: this.#ports.clock.monotonicMs() + keptMs });
    evictBeyond(this.#named, namedMax, (named) => named.userName);
    return { path: `api/downloads/${id}`, fileName };
  }

  take(id: string, session: string): Named {
    const named = this.#named.get(id);
    this.#named.delete(id);
    if (named === undefined || named.session !== session || named.untilMs < this.#ports.clock.monotonicMs())
      throw new ConsoleError(
        "NOT_FOUND",
        "this download was fetched already, or is older than a minute",
        "start it again",
      );
    return named;
  }
}

/** Returns the partitions and offsets that the download covers. Rejects if one of the partitions cannot be read. */
async function wholeScope(view: ClusterView, request: DownloadRequest): Promise<Scope> {
  // If the request names no place to begin, the file has everything from the beginning.
  const scope = await scopeOf(view, { from: request.back === true ? "newest" : "oldest", ...request });
  const [failure] = scope.failures;
  if (failure !== undefined) throw unreadable(failure, failure.error);
  const masked = scope.partitions.find(({ topic }) => view.parts.rules?.maskOf(topic) != null);
  if (masked !== undefined && request.format === "jsonl")
    throw badRequest(`${masked.topic} has masked fields, and JSON Lines are exact copies`, "download it as CSV");
  return scope;
}

const unreadable = ({ partition, topic }: Place, { code, message }: Failure): Error =>
  notRead({
    code,
    message: `the file would lack records of ${topic}-${partition}: ${message}`,
    nextStep: "try again later, or choose only the other partitions",
  });

const damaged = ({ partition, topic }: Place, offset: number): Error =>
  notRead({
    code: "CORRUPT_MESSAGE",
    message: `the file would lack records of ${topic}-${partition}: the batch at offset ${offset} is damaged`,
    nextStep: "download the records before it and those after it separately",
  });

/**
 * The file's text, piece by piece. It is read only as fast as the browser takes it. Throws if records cannot be read. The connection is then closed before the
 * answer's end, so the browser reports a failed download.
 */
export async function* downloadText(reading: Reading, request: DownloadRequest): AsyncGenerator<string> {
  const { decoder, view } = reading;
  const isCsv = request.format === "csv";
  const scope = await wholeScope(view, request);
  if (isCsv) yield `${["topic", "partition", "offset", "time", "key", "value", "headers"].join(",")}\r\n`;
  let chunk = "";
  for await (const record of records(reading, request, scope)) {
    const whole = isWhole(record) ? record : await readRecord(view, record, reading.signal);
    await decoder.prepare([whole]);
    chunk += isCsv ? csvLine(decoder.masked(whole), decoder) : `${jsonLine(whole)}\n`;
    if (chunk.length < 65_536) continue;
    // A long download counts as use of the console, as if the page were sending requests. So the console goes on reading the cluster often.
    view.use();
    yield chunk;
    chunk = "";
  }
  if (chunk !== "") yield chunk;
}

async function* records(
  { decoder, signal, view }: Reading,
  request: DownloadRequest,
  scope: Scope,
): AsyncGenerator<RawRecord> {
  const filter = new RecordFilter(request.filter ?? {}, decoder);
  // `blum produce` writes the lines of a file in their order. So JSON Lines begin with the oldest record, also if the list shows the newest first. Otherwise a
  // copy of a compacted topic would keep the oldest value of each key. A limit asks for the newest records, which are found only by reading backwards.
  const isTurned = request.back === true && request.format === "jsonl" && request.limit === undefined;
  const isBack = request.back === true && !isTurned;
  const limit = request.limit ?? Number.POSITIVE_INFINITY;
  let count = 0;
  const partitions = scope.partitions.map((one) =>
    isTurned
      ? { ...one, position: one.stop, stop: one.position }
      : { ...one, stop: isBack ? one.stop : Math.min(one.stop, one.end) },
  );
  if (!filter.isEmpty) {
    const options = { isBack, filter, signal, choicesOf: (topic: string) => request.decode?.[topic] ?? {} };
    for await (const one of search(view.admin, partitions, options, new Map())) {
      if (one.kind === "failure") throw unreadable(one.partition, one.error);
      if (one.kind === "passed" && one.passed.isUnread) {
        const { offset, reason: message } = one.passed;
        if (message === damagedReason) throw damaged(one.partition, offset);
        throw unreadable(one.partition, { code: "SERVICE_AWAY", message, nextStep: null });
      }
      if (one.kind !== "found") continue;
      yield one.found.record;
      if (++count >= limit) return;
    }
    return;
  }
  const pageSize = 1_000;
  const isOpen = ({ position, stop }: ScopedPartition): boolean => (isBack ? position > stop : position < stop);
  while (count < limit && partitions.some(isOpen) && !signal.aborted) {
    const open = partitions.filter(isOpen);
    const before = open.map(({ position }) => position);
    const options = { isBack, limit: Math.min(pageSize, limit - count), withMarks: false, waitMs: 0, signal };
    for await (const one of browse(view.admin, open, options)) {
      if (one.kind === "failure") throw unreadable(one.partition, one.error);
      if (one.kind === "gap" && one.gap.why === "damaged") throw damaged(one.gap, one.gap.from);
      if (one.kind !== "entry" || (!isBack && one.entry.offset >= one.partition.stop)) continue;
      yield one.entry.record!;
      count++;
    }
    // If no position has moved, the logs were truncated meanwhile and have no more records.
    if (open.every(({ position }, at) => position === before[at])) return;
  }
}

const isWholePart = (part: RawPart | null): boolean => part === null || part.bytes.length === part.length;
const isWhole = ({ headers, key, value }: RawRecord): boolean =>
  isWholePart(key) && isWholePart(value) && headers.every((header) => isWholePart(header.value));

const bytesJson = (part: RawPart | null): string | null | { readonly base64: string } =>
  part === null ? null : isUtf8(part.bytes) ? part.bytes.toString("utf8") : { base64: part.bytes.toString("base64") };

/** Writes a record in the form that `blum produce --input json` reads, which loses nothing. */
export function jsonLine({ headers, key, offset, partition, timeMs, topic, value }: RawRecord): string {
  return JSON.stringify({
    topic,
    partition,
    offset,
    timestamp: timeMs,
    key: bytesJson(key),
    value: bytesJson(value),
    headers: headers.map((header) => [header.name, bytesJson(header.value)]),
  });
}

function csvLine(record: RawRecord, decoder: Decoder): string {
  const { headers, offset, partition, timeMs, topic } = record;
  const cells = [
    topic,
    String(partition),
    String(offset),
    new Date(timeMs).toISOString(),
    decoder.part(record, "key")?.text ?? "",
    decoder.part(record, "value")?.text ?? "",
    headers.map(({ name, value }) => `${name}=${value?.bytes.toString("utf8") ?? ""}`).join("; "),
  ];
  return `${cells.map(csvCell).join(",")}\r\n`;
}
