// `blum lake add`: writes the configuration of an Iceberg sink for a topic, and creates the connector.

import { KafkaError } from "@blumfeld/client";
import { pathOf } from "@blumfeld/connect/client";
import { dayMs } from "@blumfeld/core/java";
import { writersOf } from "@blumfeld/iceberg/format";
import { clientOptionsOf, withAdmin } from "@blumfeld/terminal/connection/connection";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { warningLine } from "../base/warning-line.ts";
import { despiteRebalances } from "../connect/despite-rebalances.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { registryOf } from "../schema/registry-connection.ts";
import { withFormerOfTopic } from "./former-options.ts";
import { keyedTableOptions } from "./keyed-table.ts";
import { catalogOf, catalogUrl, type LakeFlags } from "./lake-flags.ts";
import { converterOptions, type Format, type Sampler, sampleTopic } from "./record-format.ts";
import { sourceOf, truncateAdvice } from "./source-of.ts";
import { sinkNameOf, tableNameOf } from "./topic-routes.ts";

export interface AddFlags extends LakeFlags {
  readonly registry?: string;
  readonly table?: string;
  readonly key?: string;
  readonly append?: boolean;
  readonly partitionBy?: string;
  readonly interval: string;
  readonly format?: Format;
  readonly set?: readonly string[];
  readonly dryRun?: boolean;
}

/** Each commit reads and writes all snapshots of its table, so a table with frequent commits keeps few. */
const snapshotsMaxAt = (intervalMs: number): number => Math.min(2000, Math.max(100, Math.round(intervalMs * 0.03)));
/** These may give columns other types, so only a new connector for a table of ours gets them unasked. */
const retypingOptions = ["iceberg.tables.json-types-enabled", "iceberg.tables.follow-source-enabled"];

type Listed = Record<string, { readonly info?: { readonly config: Record<string, string> } }>;

const usage = (problem: string, nextStep: string) => new CliFailure(problem, nextStep, exitCode.usage);

export async function samplerOf(io: CliIo, topic: string, flags: AddFlags): Promise<Sampler> {
  // A topic without schemas needs no registry, so it does not matter whose registry has the default address.
  let registry: ReturnType<typeof registryOf> | undefined;
  return await sampleTopic(await clientOptionsOf(io, flags), topic, () => (registry ??= registryOf(io, flags)));
}

/** The options that depend on what the topic holds. */
async function readingOptions(topic: string, flags: AddFlags, sample: Sampler) {
  const isPlain = (format?: Format): boolean => format === "string" || format === "bytes";
  const value = isPlain(flags.format) ? null : await sample("value");
  const format = flags.format ?? value?.format;
  if (format === undefined)
    throw usage(
      `the topic ${topic} has no record that shows its format`,
      "wait for one, or add --format, and --key for change records",
    );
  const isUpsert = flags.key !== undefined || (value?.isChange === true && flags.append !== true);
  const key = isUpsert ? await sample("key") : null;
  if (isUpsert && key === null && flags.key === undefined)
    throw usage(
      `the change records of ${topic} have no key`,
      "name the key columns with --key, or keep every change with --append",
    );
  const keyFormat = isUpsert ? (key?.format ?? format) : "bytes";
  const registries = Object.entries({ key: keyFormat, value: format }).filter(
    ([, one]) => flags.registry && /^(avro|protobuf|json-schema)$/.test(one),
  );
  const options: Record<string, string> = {
    ...converterOptions("key", keyFormat),
    ...converterOptions("value", format),
    ...Object.fromEntries(registries.map(([part]) => [`${part}.converter.schema.registry.url`, flags.registry!])),
    ...(isPlain(format) && {
      transforms: "column",
      "transforms.column.type": "org.apache.kafka.connect.transforms.HoistField$Value",
      "transforms.column.field": "value",
    }),
    ...(isUpsert && { "iceberg.tables.upsert-mode-enabled": "true", "iceberg.tables.follow-source-enabled": "true" }),
    ...(flags.key && { "iceberg.tables.default-id-columns": flags.key }),
  };
  const skipsTombstones = value?.hasTombstones === true && !isUpsert && flags.append !== true;
  return { options, isChange: isUpsert && value?.isChange === true, skipsTombstones };
}

/** Who says how much history to keep gets that much. */
function historyOptions(intervalMs: number, own: Readonly<Record<string, string>>): Record<string, string> {
  const isChosen = Object.keys(own).some((name) => /history\.expire\.|snapshots-max/.test(name));
  const snapshotsMax = snapshotsMaxAt(intervalMs);
  const ageMs = isChosen ? dayMs : Math.min(dayMs, snapshotsMax * intervalMs);
  return {
    "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms": String(ageMs),
    ...(!isChosen && { "iceberg.tables.auto-create-props.blumfeld.snapshots-max": String(snapshotsMax) }),
  };
}

/** The options that every sink of `blum lake add` has. `name`: the connector's. */
export function sinkOptions(name: string, flags: AddFlags): Record<string, string> {
  const intervalMs = Math.round(Number(flags.interval) * 1000);
  if (!(intervalMs > 0)) throw usage(`--interval is ${flags.interval}`, "give a number of seconds above 0");
  const own = parsePairs("--set", flags.set ?? []);
  return {
    // The worker follows its own catalog to another port, so only another catalog is named.
    ...(flags.catalog && { "iceberg.catalog.uri": flags.catalog }),
    "iceberg.tables.auto-create-enabled": "true",
    ...historyOptions(intervalMs, own),
    "iceberg.tables.evolve-schema-enabled": "true",
    "iceberg.tables.database-types-enabled": "true",
    "iceberg.tables.json-types-enabled": "true",
    "iceberg.control.commit.interval-ms": String(intervalMs),
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": `${name}-refused`,
    "errors.deadletterqueue.context.headers.enable": "true",
    ...own,
  };
}

/** The connector as the flags and the topic ask for it. `former`: the existing one. */
async function wantedSink(
  io: CliIo,
  topic: string,
  flags: AddFlags,
  former: Record<string, string> | null,
  sample?: Sampler,
) {
  const table = tableNameOf(topic, flags.table);
  const name = sinkNameOf(table);
  const common = sinkOptions(name, flags);
  const ofTable = await keyedTableOptions(io, topic, flags, former);
  const { isChange, options, skipsTombstones } =
    ofTable === null
      ? await readingOptions(topic, flags, sample ?? (await samplerOf(io, topic, flags)))
      : { isChange: false, options: ofTable, skipsTombstones: false };
  const config: Record<string, string> = {
    "connector.class": "org.apache.iceberg.connect.IcebergSinkConnector",
    topics: topic,
    "iceberg.tables": table,
    ...options,
    ...(flags.partitionBy && { "iceberg.tables.default-partition-by": flags.partitionBy }),
    ...common,
  };
  return { config, isChange, name, skipsTombstones, table };
}

/** The connector with what stays of an existing one. Nothing changes until `store` is called. */
export async function plannedSink(io: CliIo, topic: string, flags: AddFlags, sample?: Sampler) {
  const name = sinkNameOf(tableNameOf(topic, flags.table));
  const own = parsePairs("--set", flags.set ?? []);
  const worker = await clientOf(io, flags);
  const catalog = await catalogOf(io, flags);
  const listed = (await worker.call("GET", "/connectors?expand=info")) as Listed;
  const configs = Object.fromEntries(Object.entries(listed).map(([one, { info }]) => [one, info?.config ?? {}]));
  const former = Object.hasOwn(configs, name) ? configs[name]! : null;
  const { config, isChange, skipsTombstones, table } = await wantedSink(io, topic, flags, former, sample);
  const source = sourceOf(topic, configs);
  if (source !== null && isChange) config["iceberg.tables.source-connector"] ??= source.connector;
  const existing = former === null ? await catalog.load(table) : null;
  for (const option of retypingOptions.filter((one) => !(one in own))) {
    if (former?.[option] !== undefined) config[option] = former[option];
    else if (former !== null || (existing !== null && writersOf(existing.metadata).length === 0)) delete config[option];
  }
  if (former !== null) {
    const { topics } = former;
    if (topics !== topic)
      throw usage(`the table ${table} has the topic ${topics} already`, "choose another with --table");
  }
  const connector = { name, config: withFormerOfTopic(config, former ?? {}, own) };
  const store = async (): Promise<void> => {
    if (former === null && existing === null) {
      // A deleted connector leaves its offsets, at which the new table would begin.
      const [deleted] = await withAdmin(io, flags, (admin) => admin.deleteGroups([`connect-${name}`]));
      if (deleted?.error && !/NOT_FOUND|AUTHORIZATION/.test(deleted.error.code)) throw deleted.error;
    }
    await despiteRebalances(() => worker.call("PUT", `${pathOf(name)}/config`, connector.config));
  };
  // Changes of a database have their own positions, which decide their order.
  const needsOrder = former === null && !isChange && config["iceberg.tables.upsert-mode-enabled"] === "true";
  const warnings = needsOrder ? await orderWarningsOf(io, topic, flags) : [];
  if (skipsTombstones)
    warnings.push(
      `${topic} has tombstones, but ${table} gets every record and keeps deleted rows. With --key COLUMNS, it has the current rows.`,
    );
  return { connector, isChange, source, store, table, warnings, worker };
}

async function orderWarningsOf(io: CliIo, topic: string, flags: AddFlags): Promise<string[]> {
  const { unknownOrderWarnings } = await import("@blumfeld/sql/unknown-order");
  const client = await clientOptionsOf(io, flags);
  return withAdmin(io, flags, (admin) => unknownOrderWarnings(admin, client, [topic])).catch((error: unknown) => {
    // The worker may read a topic that the user may not.
    if (error instanceof KafkaError && error.code === "TOPIC_AUTHORIZATION_FAILED") return [];
    throw error;
  });
}

export async function addTable(io: CliIo, topic: string, flags: AddFlags): Promise<void> {
  if (flags.dryRun === true) {
    const { config, name } = await wantedSink(io, topic, flags, null);
    return io.out(`${JSON.stringify({ name, config }, null, 2)}\n`);
  }
  const { connector, isChange, source, store, table, warnings } = await plannedSink(io, topic, flags);
  for (const warning of warnings) io.error(warningLine(warning));
  await store();
  const { config, name } = connector;
  const isUpsert = config["iceberg.tables.upsert-mode-enabled"] === "true";
  report(
    io,
    flags,
    { table, topic, connector: name, mode: isUpsert ? "upsert" : "append", catalog: catalogUrl(io, flags) },
    () =>
      `${table} gets ${isUpsert ? "the newest row of each key" : "every record"} of ${topic}, every ${flags.interval} s, from the connector ${name}\n` +
      (isChange ? truncateAdvice(source) : "") +
      "next: blum lake status, and blum lake attach duckdb\n",
  );
}
