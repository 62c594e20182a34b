// Brings records to the form of the recordings in testing/golden/connect, so that both can be compared. The README there describes the form. Positions are
// replaced by their ranks among all positions in a connector's records. Timestamps that differ in each run are replaced by `*`.
import { plainFromJson, plainToJson } from "@blumfeld/connect/data";

export interface WrittenRecord {
  readonly topic: string;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly (readonly [string, string | null])[];
}

export interface ShownRecord {
  readonly topic: string;
  readonly key: unknown;
  readonly value: unknown;
  readonly keySchema: unknown;
  readonly valueSchema: unknown;
  /** Whether the record has the headers that name the connector. */
  readonly context: boolean;
  readonly headers?: readonly (readonly [string, string | null])[];
}

type Fields = Record<string, unknown>;

const kinds: Readonly<Record<string, string>> = {
  lsn: "lsn",
  lsn_proc: "lsn",
  lsn_commit: "commit",
  txId: "tx",
  transaction_id: "tx",
  gtid: "gtid",
  gtids: "gtid",
  file: "file",
  pos: "pos",
};
const clocks = new Set(["ts_ms", "ts_us", "ts_ns", "ts_sec", "ts_usec", "thread"]);

class Masks {
  readonly #seen = new Map<string, Map<string, bigint[]>>();
  #ranks: Map<string, Map<string, number>> | null = null;
  #file = "";

  /**
   * Replaces a position in the database's log, such as an LSN, by a text with its rank: the number that it has when all positions are sorted. As long as not
   * all positions are known, only stores the position and returns null.
   */
  #of(kind: string, value: unknown): string | null {
    const text = kind === "pos" ? `${this.#file}.${value}` : String(value);
    if (this.#ranks !== null) return `${kind}${this.#ranks.get(kind)?.get(text) ?? "?"}`;
    const numbers = text.split(/[-.]/).map((part) => (/^\d+$/.test(part) ? BigInt(part) : 0n));
    const seen = this.#seen.get(kind) ?? new Map<string, bigint[]>();
    this.#seen.set(kind, seen.set(text, numbers));
    return null;
  }

  rank(): void {
    this.#ranks = new Map(
      [...this.#seen].map(([kind, values]) => {
        const sorted = [...values].sort(([, one], [, other]) => compare(one, other));
        return [kind, new Map(sorted.map(([text], index) => [text, index + 1]))];
      }),
    );
  }

  mask(value: unknown, isSignal: boolean): unknown {
    if (Array.isArray(value)) return value.map((each) => this.mask(each, isSignal));
    if (typeof value !== "object" || value === null) return value;
    const fields = value as Fields;
    if (typeof fields.file === "string") this.#file = fields.file;
    return Object.fromEntries(Object.entries(fields).map(([name, each]) => [name, this.#field(name, each, isSignal)]));
  }

  #field(name: string, value: unknown, isSignal: boolean): unknown {
    if (name === "before" || name === "after") return isSignal ? maskSignal(value) : value;
    if (value === null) return null;
    if (clocks.has(name.replace(/^_+/, ""))) return "*";
    if (name === "sequence") {
      const [commit, own] = JSON.parse(value as string) as (string | null)[];
      return [commit && this.#of("commit", commit), own && this.#of("lsn", own)];
    }
    const kind = kinds[name];
    if (kind !== undefined) return this.#of(kind, value);
    if (name === "id" && typeof value === "string") {
      if (/^\d+:\d+$/.test(value)) return `${this.#of("tx", value.split(":")[0])}:*`;
      if (/^\d+-\d+-\d+$/.test(value)) return this.#of("gtid", value);
    }
    return typeof value === "string" ? value : this.mask(value, isSignal);
  }
}

function compare(one: readonly bigint[], other: readonly bigint[]): number {
  for (const [index, number] of one.entries()) {
    const difference = number - (other[index] ?? -1n);
    if (difference !== 0n) return difference < 0n ? -1 : 1;
  }
  return 0;
}

/** Replaces the ids and times in rows of the signal table, because the connector chooses these itself and they differ in each run. */
function maskSignal(value: unknown): unknown {
  if (typeof value === "string")
    return value
      .replaceAll(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, "<uuid>")
      .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "*")
      .replaceAll(/": +/g, '":')
      .replaceAll(/, +"/g, ',"');
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, maskSignal(each)]));
}

function parsed(text: string | null): { readonly payload: unknown; readonly schema: unknown } {
  const json = text === null ? null : (plainFromJson(text) as Fields | null);
  const isEnvelope = json !== null && typeof json === "object" && Object.keys(json).sort().join() === "payload,schema";
  return isEnvelope ? { payload: json.payload, schema: json.schema } : { payload: json, schema: null };
}

export function shownRecords(records: readonly WrittenRecord[]): ShownRecord[] {
  const masks = new Map<string, Masks>();
  const show = ({ headers, key, topic, value }: WrittenRecord): ShownRecord => {
    const prefix = topic.split(/[.-]/)[0]!;
    const mask = masks.get(prefix) ?? new Masks();
    masks.set(prefix, mask);
    const isSignal = /\.signals?$/.test(topic);
    const ownKey = parsed(key);
    const ownValue = parsed(value);
    const own = headers.filter(([name]) => !name.startsWith("__debezium.context."));
    return {
      topic,
      key: isSignal ? maskSignal(ownKey.payload) : mask.mask(ownKey.payload, false),
      value: mask.mask(ownValue.payload, isSignal),
      keySchema: ownKey.schema,
      valueSchema: ownValue.schema,
      context: own.length !== headers.length,
      ...(own.length === 0 ? {} : { headers: own }),
    };
  };
  records.forEach(show);
  for (const mask of masks.values()) mask.rank();
  return records.map(show);
}

/** Parses the lines of a recording. `schemaLines`: the schemas, to which the records refer by their numbers. */
export function goldenRecords(lines: readonly string[], schemaLines: readonly string[]): ShownRecord[] {
  const schemas = schemaLines.map((line) => (plainFromJson(line) as Fields).json);
  const schemaOf = (number: unknown): unknown => (number === null ? null : schemas[Number(number) - 1]);
  return lines.map((line) => {
    const record = plainFromJson(line) as unknown as ShownRecord;
    const isSignal = /\.signals?$/.test(record.topic);
    const value = record.value as Fields | null;
    return {
      ...record,
      value:
        isSignal && value !== null
          ? { ...value, after: maskSignal(value.after), before: maskSignal(value.before) }
          : value,
      keySchema: schemaOf(record.keySchema),
      valueSchema: schemaOf(record.valueSchema),
    };
  });
}

/** Compares two lists of records, topic by topic. Returns a sentence for each difference. */
export function differences(ours: readonly ShownRecord[], golden: readonly ShownRecord[]): string[] {
  const found: string[] = [];
  for (const topic of new Set([...golden, ...ours].map((record) => record.topic))) {
    const [own, expected] = [ours, golden].map((records) => records.filter((record) => record.topic === topic));
    if (own!.length !== expected!.length) found.push(`${topic}: ${own!.length} records instead of ${expected!.length}`);
    for (const [index, record] of expected!.entries()) {
      const other = own![index];
      if (other !== undefined) found.push(...differentParts(other, record, `${topic}[${index}]`));
    }
  }
  return found;
}

function differentParts(own: unknown, expected: unknown, path: string): string[] {
  if (plainText(own) === plainText(expected)) return [];
  if (isFields(own) && isFields(expected)) {
    const names = [...new Set([...Object.keys(expected), ...Object.keys(own)])];
    const found = names.flatMap((name) => differentParts(own[name], expected[name], `${path}.${name}`));
    if (found.length > 0) return found;
  }
  return [`${path}: ${plainText(own).slice(0, 300)} instead of ${plainText(expected).slice(0, 300)}`];
}

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const plainText = (value: unknown): string => (value === undefined ? "nothing" : plainToJson(value));
