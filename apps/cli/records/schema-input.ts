// Encodes the keys and values that `blum produce` reads with schemas of the registry: those that options name, or else
// the newest ones of the topic's subjects.
import { isUtf8 } from "node:buffer";
import { existsSync } from "node:fs";
import type { JsonLine } from "@blumfeld/operations/records/json-line";
import type { RegisteredSchema, RegistryCallError } from "@blumfeld/registry/client";
import { headerName, isForPlainJson, prefixBytes } from "@blumfeld/registry/framing";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { InputFailure } from "@blumfeld/terminal/records/input-failure";
import type { RecordRead } from "@blumfeld/terminal/records/produce-all";
import { type FoundRegistry, findRegistry, type SchemaFlags } from "./schema-flags.ts";

export interface SchemaInputFlags extends SchemaFlags {
  readonly input?: string;
  readonly schema?: string;
  readonly keySchema?: string;
  readonly messageType?: string;
}

/** A record of the input. `json` is there for `--input json`. */
export type InputRecord = RecordRead & { readonly json?: JsonLine };

export type NumberColumns = Map<string, "integer" | "number">;

type Part = "key" | "value";

interface Writer {
  readonly part: Part;
  readonly name: string;
  /** Whether an option has named the schema. */
  readonly isChosen: boolean;
  readonly write: (text: string) => Buffer;
  /** For the rows of a table, the columns that become numbers. */
  readonly numbers?: NumberColumns;
}

/** `schemaNumbers` gets the columns of a table that the schema converts to numbers, before the first record is read. */
export async function withSchemas(
  io: CliIo,
  topic: string,
  flags: SchemaInputFlags,
  records: AsyncIterable<InputRecord>,
  schemaNumbers: NumberColumns = new Map(),
): Promise<AsyncIterable<RecordRead>> {
  const isChosen = [flags.schema, flags.keySchema, flags.messageType].some((given) => given !== undefined);
  if (flags.raw === true && isChosen)
    throw new CliFailure("--raw cannot be combined with a schema", "leave one of the two out", exitCode.usage);
  const registry = flags.raw === true ? null : await findRegistry(io, flags, isChosen);
  if (registry === null) return records;
  const found = await Promise.all([
    writerOf(registry, "key", topic, flags.keySchema),
    writerOf(registry, "value", topic, flags.schema, flags.messageType, flags.input === "csv"),
  ]);
  const writers = found.filter((writer) => writer !== null);
  if (writers.length === 0) return records;
  for (const [column, kind] of found[1]?.numbers ?? []) schemaNumbers.set(column, kind);
  if (io.isTerminal) for (const { name, part } of writers) io.error(`Encoding each ${part} with ${name}\n`);
  return (async function* () {
    for await (const read of records) {
      const encoded = Object.fromEntries(writers.map((writer) => [writer.part, encode(writer, read)]));
      // A header that named the schema of decoded bytes does not hold for the new ones.
      const stale = writers.flatMap(({ part }) => (read.json?.copied.includes(part) ? [] : [headerName(part)]));
      const headers = headersOf(read).filter(([name]) => !stale.includes(name));
      yield { ...read, record: { ...read.record, ...encoded, headers } };
    }
  })();
}

const headersOf = ({ record }: RecordRead) => (record.headers ?? []) as readonly (readonly [string, string | null])[];

async function writerOf(
  registry: FoundRegistry,
  part: Part,
  topic: string,
  given: string | undefined,
  message?: string,
  isTable = false,
): Promise<Writer | null> {
  const { client } = registry;
  let subject = `${topic}-${part}`;
  let stored: (RegisteredSchema & { readonly version?: number }) | null;
  if (given === undefined && message === undefined) stored = await newestOrNull(registry, subject);
  else if (given !== undefined && (existsSync(given) || /\.(avsc|json|proto)$/i.test(given))) {
    const { readSchemaFile } = await import("../schema/schema-file.ts");
    stored = await client.register(subject, readSchemaFile(given, subject));
  } else {
    const [, name, version] = /^(.*?)(?:@(\d+))?$/s.exec(given ?? subject)!;
    subject = name!;
    stored = await client.version(subject, version === undefined ? "latest" : Number(version));
  }
  if (stored === null) return null;
  if (message !== undefined && stored.type !== "PROTOBUF")
    throw new CliFailure(`--message-type is for Protobuf, but ${subject} is ${stored.type}`, "omit it", exitCode.usage);
  const { jsonRecordWriter, parseSchema } = await import("@blumfeld/registry/json-records");
  const framed = await jsonRecordWriter(client, stored, subject, message).catch((error: Error) => {
    throw error.name === "SchemaError" ? new CliFailure(`${subject}: ${error.message}`) : error;
  });
  const write = isForPlainJson(stored) ? (text: string) => framed(text).subarray(prefixBytes) : framed;
  const name = stored.version === undefined ? subject : `${subject} v${stored.version}`;
  const writer = { part, name, isChosen: given !== undefined, write };
  if (!isTable) return writer;
  const { numberColumns, rowTyper } = await import("@blumfeld/schemas");
  const schema = await parseSchema(client, stored);
  const typed = rowTyper(schema, stored.text, message);
  return { ...writer, write: (row) => write(typed(row)), numbers: numberColumns(schema, stored.text, message) };
}

async function newestOrNull({ client, isGuessed }: FoundRegistry, subject: string): Promise<RegisteredSchema | null> {
  try {
    return await client.version(subject, "latest");
  } catch (error) {
    const { isOutage, message, status } = error as RegistryCallError;
    if (isGuessed || (status === 404 && !isOutage)) return null;
    throw new CliFailure(
      `the Schema Registry does not say whether the topic has a schema: ${message}`,
      "check --registry and $BLUM_REGISTRY, or send the input as it is with --raw",
    );
  }
}

function encode({ isChosen, name, part, write }: Writer, read: InputRecord): Uint8Array | null {
  const { json, place, record } = read;
  const given = record[part] as string | Uint8Array | null | undefined;
  if (given == null) return null;
  const bytes = Buffer.from(given as Uint8Array);
  const isCopied = json?.copied.includes(part) === true;
  const headers = headersOf(read);
  const hasId = bytes.length >= 5 && bytes[0] === 0;
  if (isCopied ? !isChosen || hasId || headers.some(([key]) => key === headerName(part)) : hasId && json === undefined)
    return bytes;
  let reason = "it is not UTF-8";
  for (const [at, text] of (isUtf8(bytes) ? readingsOf(bytes.toString(), json?.[part]) : []).entries()) {
    try {
      return write(text);
    } catch (error) {
      if (at === 0) reason = (error as Error).message;
    }
  }
  const problem = `the ${part} does not fit ${name}: ${reason}`;
  const nextStep = "`blum schema show SUBJECT` prints the schema; --raw sends the input as it is";
  throw place === undefined ? new CliFailure(problem, nextStep) : new InputFailure(place, problem, nextStep);
}

/** The JSON texts that the input may stand for. A word without quotation marks may be a string, such as a key. */
function readingsOf(content: string, json: string | undefined): readonly string[] {
  const isStructured = /^\s*["[{]/.test(content);
  if (json !== undefined) return isStructured && json !== content ? [json, content] : [json];
  return isStructured ? [content] : [content, JSON.stringify(content)];
}
