// `blum lake add`: writes the configuration of an Iceberg sink for a topic, and creates the connector.
import { pathOf } from "@blumfeld/connect/client";
import { clientOptionsOf, withAdmin } from "@blumfeld/terminal/connection/connection";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { clientOf } from "../connect/worker-flags.ts";
import { registryOf } from "../schema/registry-connection.ts";
import { catalogOf, catalogUrl, type LakeFlags } from "./lake-flags.ts";
import { converterOptions, type Format, sampleTopic } from "./record-format.ts";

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

const usage = (problem: string, nextStep: string) => new CliFailure(problem, nextStep, exitCode.usage);

/** The options that depend on what the topic holds. */
async function readingOptions(io: CliIo, topic: string, flags: AddFlags): Promise<Record<string, string>> {
  const sample = await sampleTopic(await clientOptionsOf(io, flags), topic, registryOf(io, flags));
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
  return {
    ...converterOptions("key", keyFormat),
    ...converterOptions("value", format),
    ...Object.fromEntries(registries.map(([part]) => [`${part}.converter.schema.registry.url`, flags.registry!])),
    ...(isPlain(format) && {
      transforms: "column",
      "transforms.column.type": "HoistField$Value",
      "transforms.column.field": "value",
    }),
    ...(isUpsert && { "iceberg.tables.upsert-mode-enabled": "true" }),
    ...(flags.key && { "iceberg.tables.default-id-columns": flags.key }),
  };
}

export async function addTable(io: CliIo, topic: string, flags: AddFlags): Promise<void> {
  const intervalMs = Math.round(Number(flags.interval) * 1000);
  if (!(intervalMs > 0)) throw usage(`--interval is ${flags.interval}`, "give a number of seconds above 0");
  const given = flags.table ?? topic.replace(/\W/g, "_");
  const table = given.includes(".") ? given : `lake.${given}`;
  const name = `lake-${table.replace(/^lake\./, "").replace(/[^\w.-]/g, "_")}`;
  const config: Record<string, string> = {
    "connector.class": "IcebergSink",
    topics: topic,
    "iceberg.tables": table,
    // The worker follows its own catalog to another port, so only another catalog is named.
    ...(flags.catalog && { "iceberg.catalog.uri": flags.catalog }),
    ...(await readingOptions(io, topic, flags)),
    ...(flags.partitionBy && { "iceberg.tables.default-partition-by": flags.partitionBy }),
    "iceberg.tables.auto-create-enabled": "true",
    "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms": "86400000",
    "iceberg.tables.evolve-schema-enabled": "true",
    "iceberg.tables.database-types-enabled": "true",
    "iceberg.control.commit.interval-ms": String(intervalMs),
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": `${name}-refused`,
    "errors.deadletterqueue.context.headers.enable": "true",
    ...parsePairs("--set", flags.set ?? []),
  };
  if (flags.dryRun === true) return io.out(`${JSON.stringify({ name, config }, null, 2)}\n`);
  const [worker, catalog] = [clientOf(io, flags), await catalogOf(io, flags)];
  if (((await worker.call("GET", "/connectors")) as string[]).includes(name)) {
    const { topics } = (await worker.call("GET", `${pathOf(name)}/config`)) as { topics?: string };
    if (topics !== topic)
      throw usage(`the table ${table} has the topic ${topics} already`, "choose another with --table");
  } else if ((await catalog.load(table)) === null) {
    // A deleted connector leaves its offsets, at which the new table would begin.
    const [deleted] = await withAdmin(io, flags, (admin) => admin.deleteGroups([`connect-${name}`]));
    if (deleted?.error && !/NOT_FOUND|AUTHORIZATION/.test(deleted.error.code)) throw deleted.error;
  }
  await worker.call("PUT", `${pathOf(name)}/config`, config);
  const isUpsert = config["iceberg.tables.upsert-mode-enabled"] === "true";
  report(
    io,
    flags,
    { table, topic, connector: name, mode: isUpsert ? "upsert" : "append", catalog: catalogUrl(io, flags) },
    () =>
      `${table} gets ${isUpsert ? "the newest row of each key" : "every record"} of ${topic}, every ${flags.interval} s, from the connector ${name}\n` +
      "next: blum lake status, and blum lake attach duckdb\n",
  );
}
