// POST /inserts-stream: a line that names the target, then a line for each row. Each row is acknowledged while the
// request is still open.

import { isUtf8 } from "node:buffer";
import { mebibyte } from "@blumfeld/core/base";
import { isJsonObject, parseJson } from "@blumfeld/core/json";
import { type Answer, answer, type HttpRequest } from "@blumfeld/service";
import { keyColumns, recordColumns, valueColumns } from "../base/columns.ts";
import { errorText, refusal } from "../base/errors.ts";
import { sourceNamed } from "../catalog/catalog.ts";
import { checkInsertable, type EncodedRecord, recordEncoder, recordOf } from "../engine/index.ts";
import { rowReader } from "../formats/index.ts";
import { apiError, clientErrorOf, errorBody } from "./base/errors.ts";
import { type ApiCall, objectOf, sessionOf } from "./base/request.ts";
import { contentTypes, formFor } from "./query-responses.ts";

const lineBytesMax = 10 * mebibyte;

/** A record of this size may be too large for its topic. It is sent alone, so that its failure affects no other row. */
const aloneBytesMin = 64 * 1024;

/** Joins the parts, and returns their lines without the blank ones. */
function splitLines(parts: readonly Buffer[]): Buffer[] {
  const bytes = Buffer.concat(parts);
  const lines: Buffer[] = [];
  let start = 0;
  while (start < bytes.length) {
    const lineFeed = bytes.indexOf(0x0a, start);
    const line = bytes.subarray(start, lineFeed < 0 ? bytes.length : lineFeed + 1);
    if (line.some((byte) => byte > 0x20)) lines.push(line);
    start += line.length;
  }
  return lines;
}

/** Yields the complete lines of a request's body as they arrive. The last line needs no line feed. */
async function* linesOf(body: AsyncIterable<readonly Buffer[]>): AsyncGenerator<Buffer[], void> {
  let rest: Buffer[] = [];
  let restBytes = 0;
  for await (const chunks of body) {
    const bytes = Buffer.concat(chunks);
    const end = bytes.lastIndexOf(0x0a) + 1;
    if (end > 0) {
      const lines = splitLines([...rest, bytes.subarray(0, end)]);
      rest = [];
      restBytes = 0;
      if (lines.length > 0) yield lines;
    }
    rest.push(bytes.subarray(end));
    restBytes += bytes.length - end;
    if (restBytes > lineBytesMax)
      throw apiError("badRequest", `A line has more than ${lineBytesMax} bytes. End each row with a line feed.`);
  }
  yield splitLines(rest);
}

function parseLine<Result>(line: Buffer, parse: (line: string) => Result): Result {
  if (!isUtf8(line)) throw apiError("badRequest", "A line has invalid UTF-8. Send BYTES as Base64.");
  try {
    return parse(line.toString());
  } catch (error) {
    throw apiError("badRequest", `A line has invalid JSON: ${errorText(error)}`);
  }
}

/** Reads the first line, and returns the function that makes a record of a row's line. */
async function rowEncoderFor(
  line: Buffer | undefined,
  call: ApiCall,
): Promise<(line: Buffer) => Promise<EncodedRecord>> {
  const { access, backend } = call;
  const head = objectOf(line && parseLine(line, JSON.parse), 'The first line, such as {"target":"ORDERS"},');
  if (typeof head.target !== "string")
    throw apiError("badRequest", "The first line needs the member target, the name of a stream or a table.");
  // A name in quotes keeps its case, and any other becomes upper case, as in SQL.
  const name = /^([`"])(.*)\1$/s.exec(head.target)?.[2] ?? head.target.toUpperCase();
  const source = sourceNamed(backend.catalog, name);
  if (!(await access.visibleSources(backend.catalog)).has(name))
    throw apiError("forbidden", `You have no permission for ${name}. Ask for access to its topic.`);
  checkInsertable(source, sessionOf(head, call));
  // A row may also set ROWTIME, the first of the record's system columns.
  const fields = [...keyColumns(source.columns), ...valueColumns(source.columns), recordColumns[0]!];
  const indexes = new Map(fields.map((field, index) => [field.name, index]));
  const read = rowReader(fields);
  const encode = recordEncoder(source, access.cluster.registry);
  return async (text) => {
    const object = parseLine(text, parseJson);
    if (!isJsonObject(object)) throw refusal("A row must be a JSON object with a member for each column.");
    const row = read(object);
    return encode(recordOf(source, (column) => row[indexes.get(column)!]));
  };
}

/** Divides records into batches, in their order. A record of at least `aloneBytesMin` gets a batch of its own. */
function* batchesOf(records: readonly EncodedRecord[]): Iterable<readonly EncodedRecord[]> {
  let start = 0;
  for (const [index, record] of records.entries()) {
    if ((record.key?.length ?? 0) + (record.value?.length ?? 0) < aloneBytesMin) continue;
    if (index > start) yield records.slice(start, index);
    yield [record];
    start = index + 1;
  }
  if (start < records.length) yield records.slice(start);
}

/** Handles POST /inserts-stream. The response has an acknowledgement for each row, and ends at the first error. */
export async function insertRows(
  request: HttpRequest<string, AsyncIterable<readonly Buffer[]>>,
  call: ApiCall,
): Promise<Answer> {
  if (request.httpVersion !== "2.0")
    throw apiError("needsHttp2", "/inserts-stream needs HTTP/2. Over HTTP/1.1, send INSERT … VALUES to /ksql.");
  const lines = linesOf(request.body);
  const [head, ...firstRows] = (await lines.next()).value ?? [];
  const encodeRow = await rowEncoderFor(head, call).catch((error: unknown) => {
    throw clientErrorOf(error);
  });
  const form = formFor(request, ["lines", "array"]);
  let seq = 0;
  /** Writes rows, and yields their acknowledgements. If one is refused, those before it are still written. */
  async function* acknowledge(rows: readonly Buffer[]) {
    const results = await Promise.allSettled(rows.map(encodeRow));
    const refused = results.find((result) => result.status === "rejected");
    const acceptedCount = refused === undefined ? results.length : results.indexOf(refused);
    const records = results
      .slice(0, acceptedCount)
      .map((result) => (result as PromiseFulfilledResult<EncodedRecord>).value);
    for (const batch of batchesOf(records)) {
      await call.access.produce(batch);
      for (const _ of batch) {
        yield { status: "ok", seq };
        seq++;
      }
    }
    if (refused !== undefined) throw refused.reason;
  }
  /** Yields the acknowledgements of all rows. An error becomes the last one, with the failed row's number (`seq`). */
  async function* acks() {
    try {
      yield* acknowledge(firstRows);
      for await (const rows of lines) yield* acknowledge(rows);
    } catch (error) {
      yield { ...errorBody(clientErrorOf(error)), status: "error", seq };
    }
  }
  /** Yields the acknowledgements as lines of JSON, or as one JSON array. */
  async function* body() {
    let prefix = "[";
    for await (const ack of acks()) {
      yield form === "lines" ? `${JSON.stringify(ack)}\n` : `${prefix}${JSON.stringify(ack)}`;
      prefix = ",";
    }
    if (form === "array") yield prefix === "[" ? "[]" : "]";
  }
  return answer({ beginsAtOnce: true, headers: { "content-type": contentTypes[form] }, body: body() });
}
