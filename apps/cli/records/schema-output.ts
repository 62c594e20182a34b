// Decodes the keys and values that `blum consume` prints, where they name a schema of the registry or contain one.
import { isUtf8 } from "node:buffer";
import { describeTable, type Message } from "@blumfeld/client";
import { JsonProblem } from "@blumfeld/core/json";
import { connectValue, isEnvelope, mayBeEnvelope } from "@blumfeld/operations/records/connect-values";
import { meantText, parseDigits } from "@blumfeld/operations/records/typed-values";
import { headerName } from "@blumfeld/registry/framing";
import type { JsonRecordReader } from "@blumfeld/registry/json-records";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type FoundRegistry, findRegistry, type SchemaFlags } from "./schema-flags.ts";

type Part = "key" | "value";

type OutputFlags = SchemaFlags & { readonly quiet?: boolean; readonly payload?: boolean };

/** The JSON text of the parts that have a schema. */
export type DecodedParts = Partial<Record<Part, string>>;

/** Whether the part begins with a schema's id, or a header names its schema. Other binary data may look the same. */
function seemsToHaveSchema(message: Message, part: Part): boolean {
  const bytes = message[part];
  if (bytes === null) return false;
  if (bytes.length >= 5 && bytes[0] === 0 && bytes.readInt32BE(1) > 0) return true;
  return message.headers.some(({ key }) => key === headerName(part));
}

/** The types whose values a reader would not recognize in Connect's JSON, such as 12.50 in "BOI=". */
const encodedTypes = /connect\.data\.(Decimal|Date|Time)|VariableScaleDecimal|io\.debezium\.time\.(?!Zoned|Iso)/;

const hintSecondsMax = "2";
/** ksqlDB writes the names of its columns in upper case. Other topics need no request for their settings. */
const upperCaseField = /^\{"[A-Z][A-Z0-9_]*":/;

/** The payload of Connect's JSON with a schema, with decimals as numbers and times in ISO 8601. Null for other bytes. */
function payloadText(bytes: Buffer | null): string | null {
  const text = bytes !== null && isUtf8(bytes) ? bytes.toString() : "";
  if (!mayBeEnvelope(text)) return null;
  try {
    const json = parseDigits(text);
    return isEnvelope(json) ? meantText(connectValue(json)) : null;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof JsonProblem) return null;
    throw error;
  }
}

export class SchemaOutput {
  readonly #io: CliIo;
  readonly #flags: OutputFlags;
  readonly #parts: readonly Part[];
  #opened: Promise<(FoundRegistry & { readonly reader: JsonRecordReader }) | null> | null = null;
  /** For a guessed registry: whether it has the subject. Only then does it count as the registry of this topic. */
  readonly #hasSubject = new Map<string, boolean>();
  readonly #noted = new Set<string>();
  /** The topics whose first plain value was searched for encoded types. */
  readonly #examined = new Set<string>();

  /** `printed`: the parts that the output contains. */
  constructor(io: CliIo, flags: OutputFlags, printed: readonly Part[]) {
    this.#io = io;
    this.#flags = flags;
    this.#parts = printed;
  }

  /** Null if the message has nothing to decode, so that such messages cost no promise. */
  decode(message: Message): Promise<DecodedParts> | null {
    const named = this.#parts.filter((part) => seemsToHaveSchema(message, part));
    if (named.length > 0 || this.#flags.payload === true) return this.#decode(message, named);
    if (message.value === null || this.#examined.has(message.topic) || !this.#parts.includes("value")) return null;
    this.#examined.add(message.topic);
    return this.#noteEncoding(message, message.value.toString()).then(() => ({}));
  }

  /** Says how to read JSON whose decimals or dates a person would not recognize. */
  async #noteEncoding(message: Message, value: string): Promise<void> {
    if (mayBeEnvelope(value) && encodedTypes.test(value))
      return this.#note(message, "value", "has decimals or times in Connect's encoding. --payload makes them readable");
    if (!upperCaseField.test(value) || this.#flags.quiet === true) return;
    const flags = { ...this.#flags, timeout: hintSecondsMax };
    // The records are printed with or without the hint.
    const table = await withAdmin(this.#io, flags, (admin) => describeTable(admin, message.topic)).catch(() => null);
    const { columns = [], writer } = table?.definition ?? {};
    if (writer === "ksql" && columns.some(({ type }) => /\b(DATE|TIME)/.test(type)))
      this.#note(
        message,
        "value",
        `has times as ksqlDB's numbers. blum sql 'SELECT * FROM \`${message.topic}\`' shows the rows`,
      );
  }

  async #decode(message: Message, named: readonly Part[]): Promise<DecodedParts> {
    const decoded: DecodedParts = {};
    for (const part of this.#flags.payload === true ? this.#parts : []) {
      const payload = payloadText(message[part]);
      if (payload !== null) decoded[part] = payload;
    }
    if (named.length === 0) return decoded;
    this.#opened ??= this.#open();
    const registry = await this.#opened;
    for (const part of named) {
      if (registry === null || (registry.isGuessed && !(await this.#knows(registry, `${message.topic}-${part}`)))) {
        this.#note(message, part, "seems to have a schema. --registry URL names the Schema Registry that decodes it");
        continue;
      }
      try {
        decoded[part] = (await registry.reader.read(message, part)).text;
      } catch (error) {
        const { isOutage, message: reason, name, status } = error as Error & { isOutage?: boolean; status?: number };
        if (isOutage === true || status === 401 || status === 403 || name === "RuleError")
          throw new CliFailure(
            `${placeOf(message, part)} cannot be decoded: ${reason}`,
            "--raw prints the stored bytes",
          );
        this.#note(message, part, `is printed as it is stored: ${reason}`);
      }
    }
    return decoded;
  }

  async #open() {
    const found = await findRegistry(this.#io, this.#flags);
    if (found === null) return null;
    const { JsonRecordReader } = await import("@blumfeld/registry/json-records");
    return { ...found, reader: new JsonRecordReader(found.client, "plain") };
  }

  async #knows({ client }: FoundRegistry, subject: string): Promise<boolean> {
    if (!this.#hasSubject.has(subject)) {
      const [answer] = await Promise.allSettled([client.versions(subject)]);
      this.#hasSubject.set(subject, answer.status === "fulfilled" && answer.value.length > 0);
    }
    return this.#hasSubject.get(subject)!;
  }

  /** Tells of the first value of a topic that stays binary. Keys are often numbers that only look like a schema's id. */
  #note(message: Message, part: Part, what: string): void {
    if (part === "key" || this.#noted.has(message.topic) || this.#flags.quiet === true) return;
    this.#noted.add(message.topic);
    this.#io.error(`${plainText(`${placeOf(message, part)} ${what}`)}\n`);
  }
}

const placeOf = ({ offset, partition, topic }: Message, part: Part): string =>
  `the ${part} of ${topic}-${partition} at offset ${offset}`;
