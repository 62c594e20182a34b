// Prepares a change that the state of a query does not allow: a new query reads the retained input beside the old one,
// and takes its place when it has caught up. docs/internals/design/ksql.md describes the steps.
import { assert, sum } from "@blumfeld/core/base";
import { refusal } from "../base/errors.ts";
import { querySettingsOf } from "../base/query-settings.ts";
import type { Catalog, PersistentQuery } from "../catalog/catalog.ts";
import type { Source } from "../catalog/source.ts";
import { needExtensions } from "../plan/base/environment.ts";
import { queryList, type StatementEnvironment } from "./change.ts";
import { checkReplaces, passes } from "./replace.ts";

export interface RebuildOptions {
  readonly sink: Source;
  readonly sources: readonly Source[];
  /** The topic that the statement gives the sink, without the number of a version. */
  readonly usualTopic: string;
}

export interface PreparedRebuild {
  readonly sink: Source;
  readonly isStaged: boolean;
  readonly warnings: readonly string[];
}

/** Whether a topic is a numbered version of the usual one, such as `TOTALS_V2` of `TOTALS`, which a rebuild makes. */
export const isVersionOf = (topic: string, usualTopic: string): boolean =>
  topic.startsWith(usualTopic) && /^_V\d+$/.test(topic.slice(usualTopic.length));

/** Returns the queries that read a source, and that have to be rebuilt if it gets this new definition. */
export function outdatedReaders(catalog: Catalog, source: Source): PersistentQuery[] {
  const fits = ({ inputs }: PersistentQuery) => passes(() => checkReplaces(source, inputs.sources.get(source.name)!));
  return catalog.readersOf(source.name).filter((reader) => !fits(reader));
}

const repartitionSetting = "blumfeld.ksql.repartition";

/** Whether the newest query of a stream or table was told to repartition its input. */
function isRepartitioned(name: string, catalog: Catalog): boolean {
  const query = catalog.rebuilderOf(name) ?? catalog.definingQueryOf(name);
  return query !== undefined && querySettingsOf({}, query.properties).get(repartitionSetting);
}

/**
 * The setting repairs a query whose topics have a key in several partitions. That is a fact about the cluster, which a
 * script does not know, so the next version of the query keeps the setting unless its request has a value.
 */
export function withKeptRepartition(name: string, environment: StatementEnvironment): StatementEnvironment {
  const { catalog, defaults } = environment;
  if (!isRepartitioned(name, catalog)) return environment;
  const properties = { [repartitionSetting]: "true", ...environment.properties };
  return { ...environment, properties, settings: querySettingsOf(defaults, properties) };
}

/** Throws an SqlError if one of these sources is being rebuilt. */
export function checkNoRebuildInProgress(names: readonly string[], { catalog }: StatementEnvironment): void {
  for (const name of names) {
    const id = catalog.rebuilderOf(name)?.id;
    if (id !== undefined)
      throw refusal(`${id} is rebuilding ${name}. Wait until SHOW QUERIES shows that it is done, or terminate it.`);
  }
}

/**
 * Checks that a query can be rebuilt, and decides where its results go. It is refused if the sources have lost records,
 * unless the user allows that. A table whose new definition is compatible with the old one keeps its topic, and is
 * "staged": the new query writes to a temporary topic until it has caught up. Any other sink moves to a new topic. The
 * warnings tell the user about the losses, the move, and the readers that must be rebuilt too.
 */
export async function prepareRebuild(
  options: RebuildOptions,
  environment: StatementEnvironment,
): Promise<PreparedRebuild> {
  const { catalog, draft, settings } = environment;
  const { name, type } = options.sink;
  const old = catalog.sources.get(name)!;
  needExtensions(environment, "Rebuilding a query", null);
  if (draft.cluster.firstOffsets === undefined) throw refusal("Only a server can rebuild a query. Run this on one.");
  if (old.type !== type) throw refusal(`${name} is a ${old.type.toLowerCase()}. Drop it, or choose another name.`);
  const losses = await lossesOf(options.sources, catalog.definingQueryOf(name), environment);
  if (losses.length > 0 && !settings.get("blumfeld.ksql.rebuild.allow.loss"))
    throw refusal(
      `${name} cannot be rebuilt in full. ${losses.join(" ")} To rebuild it from the records that are left, add --allow-loss, or SET 'blumfeld.ksql.rebuild.allow.loss' = 'true'.`,
    );
  // The rows of a table can be corrected in its topic, but the history of a stream cannot.
  const isStaged = type === "TABLE" && passes(() => checkReplaces(options.sink, old));
  const sink = isStaged ? options.sink : { ...options.sink, topic: await newTopicOf(options, old, environment) };
  const topics = [...new Set(options.sources.map(({ topic }) => topic))];
  const warnings = [...losses, ...((await draft.cluster.orderWarnings?.(topics)) ?? [])];
  if (isRepartitioned(name, catalog) && !settings.get(repartitionSetting))
    warnings.push(
      `${name} loses ${repartitionSetting}=true. Its results will be wrong if a key is in several partitions, as after adding partitions.`,
    );
  if (!isStaged)
    warnings.push(
      `${name} moves to the topic ${sink.topic}. The topic ${old.topic} stays, and gets no more records: move its consumers.`,
    );
  const readers = outdatedReaders(catalog, sink);
  if (readers.length > 0)
    warnings.push(
      `These queries read ${name}, and must be rebuilt after it: ${await queryList(readers, environment)}.`,
    );
  return { sink, isStaged, warnings };
}

/** Returns the topic for a sink that has to move: the one that the statement names, or else the next free `…_V<n>`. */
async function newTopicOf({ sink, usualTopic }: RebuildOptions, old: Source, { draft }: StatementEnvironment) {
  if (sink.topic !== old.topic) return sink.topic;
  let version = isVersionOf(old.topic, usualTopic) ? Number(old.topic.split("_V").at(-1)) + 1 : 2;
  while ((await draft.topic(`${usualTopic}_V${version}`)) !== null) version++;
  return `${usualTopic}_V${version}`;
}

/** One sentence for each topic that has lost records since the old query began to read it. */
async function lossesOf(
  sources: readonly Source[],
  definingQuery: PersistentQuery | undefined,
  { draft }: StatementEnvironment,
): Promise<string[]> {
  const losses: string[] = [];
  for (const topic of new Set(sources.map((source) => source.topic))) {
    const startOf = (partition: number) =>
      definingQuery?.startOffsets?.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0;
    assert(draft.cluster.firstOffsets !== undefined, "a rebuild has been refused on a cluster without offsets");
    const firsts = await draft.cluster.firstOffsets(topic);
    const count = sum(firsts, ({ offset, partition }) => Math.max(0, offset - startOf(partition)));
    if (count > 0) losses.push(`The topic ${topic} no longer has its oldest ${count} offsets.`);
  }
  return losses;
}
