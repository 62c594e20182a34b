// Runs a query on Streams' test driver, with the server's planner and formats, and reads what it writes.
import { bytes, type Serde } from "@blumfeld/client";
import { type JsonObject, parseJson } from "@blumfeld/core/json";
import { runnablePlanOf } from "@blumfeld/ksql/engine/index.ts";
import { builtInFunctions } from "@blumfeld/ksql/functions/index.ts";
import { statementsOf } from "@blumfeld/ksql/syntax";
import type { MemoryRecord } from "@blumfeld/ksql/tester/memory-cluster.ts";
import { MemoryEngine } from "@blumfeld/ksql/tester/memory-engine.ts";
import { plainRecordsOf } from "@blumfeld/ksql/tester/plain-records.ts";
import { TopologyTestDriver } from "@blumfeld/streams/test-driver";
import type { Query } from "./queries.ts";
import { declarationOf, type InputRecord } from "./sources.ts";

/** "cached": a commit comes after several records. "delayed": so do the records of the query's internal topics. */
export type Delivery = "one by one" | "cached" | "delayed";

const raw = { key: bytes() as Serde<Buffer>, value: bytes() as Serde<Buffer> };

export const scriptOf = ({ kind, ksql, relation }: Query): string =>
  [...relation.sources.map(declarationOf), `CREATE ${kind} OUT WITH (FORMAT='JSON') AS ${ksql};`].join("\n");

/** A key or a value as the test files of ksqlDB have it. */
function plainPart(cells: InputRecord["key"], format: string): unknown {
  if (cells === null) return null;
  const values = Object.values(cells);
  if (format === "DELIMITED") return values.join(",");
  return values.length === 1 ? values[0] : cells;
}

export class RunningQuery {
  readonly #engine = new MemoryEngine({ hasPartitions: true });
  readonly #query: Query;
  readonly #delivery: Delivery;
  /** A stream's rows by their number, or a table's rows by their key. */
  readonly #rows = new Map<number | string, unknown[]>();
  #driver: TopologyTestDriver | null = null;
  #nowMs = 0;

  constructor(query: Query, delivery: Delivery) {
    this.#query = query;
    this.#delivery = delivery;
  }

  async start(): Promise<void> {
    const engine = this.#engine;
    for (const part of statementsOf(scriptOf(this.#query))) await engine.execute(engine.session.parse(part));
    const [query] = engine.catalog.queries.values();
    const topology = runnablePlanOf(query!, builtInFunctions).topology({ ...engine.run, now: () => this.#nowMs });
    this.#driver = new TopologyTestDriver(topology, { cacheBytesMax: this.#delivery === "one by one" ? 0 : 1_000_000 });
  }

  async restart(): Promise<void> {
    // LATEST_BY_OFFSET orders the values from before and after a restart by the clock.
    this.#nowMs += 1000;
    await this.#driver!.restart();
  }

  async add(records: readonly InputRecord[]): Promise<void> {
    const driver = this.#driver!;
    const converterOf = plainRecordsOf([...this.#engine.catalog.sources.values()], this.#engine.cluster);
    const encoded: MemoryRecord[] = [];
    for (const { key, source, time, value } of records) {
      const plain = { key: plainPart(key, source.keyFormat), value: plainPart(value, source.valueFormat) };
      const json = parseJson(JSON.stringify({ ...plain, timestamp: time })) as JsonObject;
      encoded.push(await converterOf(source.name)!.encode(json));
    }
    const pipe = () => {
      for (const record of encoded) driver.createInputTopic(record.topic, raw).pipeRecord(record);
    };
    if (this.#delivery === "one by one") pipe();
    else driver.batch(pipe, { delaysOwnTopics: this.#delivery === "delayed" });
    await driver.settled();
    for (const record of driver.createOutputTopic("OUT", raw).readRecordsToList()) this.#take(record);
  }

  /** The rows of the result, with the columns that `Query.sqlite` gives. */
  rows(): unknown[][] {
    return [...this.#rows.values()];
  }

  #take({ key, timestamp, value }: Pick<MemoryRecord, "key" | "timestamp" | "value">): void {
    const { kind, values, window } = this.#query;
    const keyCells = this.#keyCells(key);
    const members = value === null ? null : JSON.parse(value.toString());
    const cells = values.map(({ ofKsql = (cell) => cell }, index) => members && ofKsql(members[`V${index}`]));
    const id = JSON.stringify(keyCells);
    if (kind === "STREAM") this.#rows.set(this.#rows.size, [...keyCells, ...cells, Number(value === null), timestamp]);
    else if (value === null) this.#rows.delete(id);
    else if (window?.isFinal && this.#rows.has(id)) throw new Error(`EMIT FINAL has sent the window ${id} twice`);
    else this.#rows.set(id, [...keyCells, ...cells]);
  }

  /** A window follows the key's bytes: its start, or for a session its end and its start. */
  #keyCells(key: Buffer | null): unknown[] {
    const { keyCount, window } = this.#query;
    if (key === null) return Array(keyCount).fill(null);
    const length = key.length - (window === null ? 0 : window.sizeMs === null ? 16 : 8);
    const json = JSON.parse(key.subarray(0, length).toString());
    const cells = keyCount === 1 ? [json] : Array.from({ length: keyCount }, (_, index) => json[`K${index}`]);
    if (window === null) return cells;
    const start = Number(key.readBigInt64BE(key.length - 8));
    return [...cells, start, window.sizeMs === null ? Number(key.readBigInt64BE(length)) : start + window.sizeMs];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#driver?.close();
    await this.#engine.close();
  }
}
