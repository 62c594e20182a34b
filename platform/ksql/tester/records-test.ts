// Runs statements, gives the persistent queries a list of input records, and tells what they have written.
import type { JsonObject } from "@blumfeld/core/json";
import { schemaText } from "../base/columns.ts";
import type { Source } from "../catalog/source.ts";
import type { Format } from "../formats/index.ts";
import type { ScriptStatement } from "../syntax/script.ts";
import { TestFailure } from "./failure.ts";
import type { MemoryRecord } from "./memory-cluster.ts";
import { MemoryEngine, type TesterOptions } from "./memory-engine.ts";
import { addTopics, plainRecordsOf, recordsText } from "./plain-records.ts";

export interface RecordsTest {
  readonly statements: readonly ScriptStatement[];
  readonly topics: readonly JsonObject[];
  readonly inputs: readonly JsonObject[];
}

export interface RecordsResult {
  /** JSON text, so that numbers keep their digits: for each topic, the records that queries and INSERT have written. */
  readonly records: string;
  readonly sources: readonly object[];
  /** The latest schema of each subject. */
  readonly subjects: Readonly<Record<string, string>>;
}

/**
 * Runs a test's statements in memory, and then its queries one after another, each over all its inputs. Returns the
 * written records, the sources and the registered schemas. Rejects with a TestFailure.
 */
export async function runRecordsTest(test: RecordsTest, options: TesterOptions = {}): Promise<RecordsResult> {
  const engine = new MemoryEngine(options);
  const { cluster } = engine;
  try {
    await addTopics(cluster, test.topics);
    for (const [index, part] of test.statements.entries()) {
      try {
        await engine.execute(engine.session.parse(part));
      } catch (error) {
        throw TestFailure.of(error, index);
      }
    }
    const sources = [...engine.catalog.sources.values()];
    const converterOf = plainRecordsOf(sources, cluster);
    const inputs: MemoryRecord[] = [];
    for (const input of test.inputs) {
      const converter = converterOf(input.get("topic") as string);
      if (converter !== null) inputs.push(await converter.encode(input));
    }
    await runQueries(engine, inputs).catch((error: unknown) => {
      throw new TestFailure("record", error);
    });
    const subjects: [string, string][] = [];
    for (const subject of await cluster.registry.subjects())
      subjects.push([subject, (await cluster.registry.version(subject, "latest")).text]);
    return {
      records: await recordsText(cluster.log, converterOf),
      sources: sources.map(describeSource),
      subjects: Object.fromEntries(subjects),
    };
  } finally {
    await engine.close();
  }
}

/**
 * Gives each query, in the order of their creation, the inserted records, the inputs, and the earlier queries' results.
 */
async function runQueries({ cluster, queries }: MemoryEngine, inputs: readonly MemoryRecord[]): Promise<void> {
  const inserted = [...cluster.log];
  const inputTopics = new Set(inputs.map(({ topic }) => topic));
  for (const query of queries.all) {
    // If the test has inputs for a topic, a query does not get what earlier queries have written to it.
    const written = cluster.log.slice(inserted.length).filter(({ topic }) => !inputTopics.has(topic));
    for (const record of [...inserted, ...inputs, ...written])
      if (query.reads(record.topic)) await query.process(record);
  }
}

const featuresOf = ({ wrapsSingle }: Format): string[] =>
  wrapsSingle === undefined ? [] : [wrapsSingle ? "WRAP_SINGLES" : "UNWRAP_SINGLES"];

const describeSource = ({ columns, formats, isSource, name, type, window }: Source) => ({
  name,
  type,
  schema: schemaText(columns),
  keyFormat: formats.key.name,
  valueFormat: formats.value.name,
  windowType: window?.type ?? null,
  windowSize: window?.sizeMs ?? null,
  isSource,
  keyFeatures: featuresOf(formats.key),
  valueFeatures: featuresOf(formats.value),
});
