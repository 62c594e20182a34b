// Plans one persistent query over a few sources, runs it in memory, and shows its records, topics and stores.
import { bytes, type Serde } from "@blumfeld/client";
import { type JsonObject, parseJson } from "@blumfeld/core/json";
import type { Topology } from "@blumfeld/streams";
import { schemaText } from "../../base/columns.ts";
import { errorText } from "../../base/errors.ts";
import type { Properties } from "../../base/query-settings.ts";
import { runnablePlanOf } from "../../engine/index.ts";
import type { Functions } from "../../functions/index.ts";
import { statementsOf } from "../../syntax/index.ts";
import { MemoryEngine } from "../../tester/memory-engine.ts";
import { plainRecordsOf } from "../../tester/plain-records.ts";
import { descriptionText, type RunnablePlan } from "../index.ts";

export const asInKsqlDb: Properties = { "blumfeld.ksql.extensions": "false" };

/** Declares a source whose topic has its name. Unless `options` say otherwise, it has JSON and two partitions. */
export function source(kind: "STREAM" | "TABLE", name: string, columns: string, options = ""): string {
  const defaults = ["KEY_FORMAT='JSON'", "VALUE_FORMAT='JSON'", "PARTITIONS=2"];
  const missing = defaults.filter((option) => !options.includes(option.split("=")[0]!));
  const all = [`KAFKA_TOPIC='${name}'`, ...missing, options].filter((option) => option !== "");
  return `CREATE ${kind} ${name} (${columns}) WITH (${all.join(", ")});`;
}

export const stream = (name: string, options = "", columns = "k INT KEY, a INT, s STRING"): string =>
  source("STREAM", name, columns, options);

export const table = (name: string, options = "", columns = "k INT PRIMARY KEY, a INT, s STRING"): string =>
  source("TABLE", name, columns, options);

export interface Window {
  readonly start: number;
  readonly end: number;
  readonly type: "time" | "session";
}

export type Input = readonly [topic: string, key: unknown, value: unknown, time?: number, window?: Window];

const raw = { key: bytes() as Serde<Buffer>, value: bytes() as Serde<Buffer> };

export class PlannedQuery {
  /** What the processing log would get. */
  readonly logged: string[] = [];
  readonly engine: MemoryEngine;

  constructor(settings: Properties, functions: Functions | undefined) {
    const log = (step: string, error: unknown, _: unknown, outcome: string) =>
      this.logged.push(`${step} ${outcome}: ${errorText(error)}`);
    this.engine = new MemoryEngine({ hasPartitions: true, settings, functions, log });
  }

  /** The query writes JSON to OUT, which is a table if it aggregates or if its first source is one. */
  static async of(sources: readonly string[], select: string, settings: Properties = {}, functions?: Functions) {
    const query = new PlannedQuery(settings, functions);
    const kind = select.includes("GROUP BY") || sources[0]!.startsWith("CREATE TABLE") ? "TABLE" : "STREAM";
    const script = `${sources.join("\n")} CREATE ${kind} out WITH (FORMAT='JSON') AS ${select};`;
    try {
      for (const part of statementsOf(script)) await query.engine.execute(query.engine.session.parse(part));
    } catch (error) {
      await query.engine.close();
      throw error;
    }
    return query;
  }

  get plan(): RunnablePlan {
    const [query] = this.engine.catalog.queries.values();
    return runnablePlanOf(query!, this.engine.environment.functions);
  }

  get topology(): Topology {
    return this.plan.topology(this.engine.run);
  }

  get schema(): string {
    return schemaText(this.engine.catalog.sources.get("OUT")!.columns).replaceAll("`", "");
  }

  /** The lines of EXPLAIN below the sink and the projection. */
  get steps(): string[] {
    const lines = descriptionText(this.plan.description).trimEnd().split("\n");
    return lines.slice(2).map((line) => line.slice(4).replace(/, from the topic .*/, ""));
  }

  /** The repartition topics, in the order of their names and without the ending that they share. */
  get repartitions(): string[] {
    return [...new Set(String(this.topology.describe()).match(/[\w-]+(?=-repartition\b)/g))].sort();
  }

  /** How many processors of this kind the topology has. */
  processorCount(kind: string): number {
    return String(this.topology.describe()).split(`Processor: KSTREAM-${kind}-`).length - 1;
  }

  /** Returns the records that the inputs cause, each as `key [window] values @time` with the key and values in JSON. */
  async send(...inputs: readonly Input[]): Promise<string[]> {
    const { catalog, cluster, queries } = this.engine;
    const converterOf = plainRecordsOf([...catalog.sources.values()], cluster);
    const known = cluster.recordsOf("OUT").length;
    for (const [topic, key, value, timestamp = 0, window] of inputs) {
      const json = parseJson(JSON.stringify({ key, value, timestamp, window })) as JsonObject;
      await queries.all[0]!.process(await converterOf(topic)!.encode(json));
    }
    const results: string[] = [];
    for (const record of cluster.recordsOf("OUT").slice(known)) {
      const { key, timestamp, value, window } = JSON.parse(await converterOf("OUT")!.decode(record));
      const bounds = window === undefined ? "" : ` ${window.start}..${window.end}`;
      const values = value === null ? "deleted" : JSON.stringify(Object.values(value));
      results.push(`${JSON.stringify(key)}${bounds} ${values} @${timestamp}`);
    }
    return results;
  }

  /** The keys and values, as text, that the query has written to the internal topic whose name ends so. */
  written(ending: string): string[] {
    const { driver } = this.engine.queries.all[0]!;
    const topic = driver.producedTopicNames().find((name) => name.endsWith(ending));
    if (topic === undefined) throw new Error(`None of ${driver.producedTopicNames().join(", ")} ends with ${ending}`);
    const records = driver.createOutputTopic(topic, raw).readRecordsToList();
    return records.map(({ key, value }) => `${key} ${value}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.engine.close();
  }
}

/** The message with which a query is refused, or "accepted". */
export async function refusalOf(...args: Parameters<typeof PlannedQuery.of>): Promise<string> {
  try {
    await (await PlannedQuery.of(...args)).engine.close();
    return "accepted";
  } catch (error) {
    return errorText(error);
  }
}
