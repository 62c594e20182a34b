// Warns a new job of what its topics have or lack: the rows of an earlier writer, input that was deleted, and keys
// whose order is not known.

import { Admin, Consumer } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { growthSetting } from "@blumfeld/core/model";
import { TopicSample } from "../catalog/topic-sample.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import {
  adminOptionsOf,
  type ClusterLogin,
  consumerOptionsOf,
  isWithoutOwnLogin,
} from "../connectors/kafka/cluster-login.ts";
import { growthsOf } from "../connectors/kafka/growth-order.ts";
import { unknownGrowthOf } from "../connectors/kafka/unknown-growth.ts";
import { TableOptions } from "../connectors/table-options.ts";
import type { NewJob } from "../jobs/jobs.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import type { LiveSession } from "./live/live-session.ts";

type Ports = Pick<LiveSession, "connectors" | "guard" | "logger">;

/** A statement must not wait long for a warning. */
const briefly = { timeoutMs: 2000 };
const sampleMsMax = 5000;
const sampleBytes = 64 * 1024;
const nothing = { deletedCount: 0, keptCount: 0 };

interface Access {
  readonly admin: Admin;
  readonly topics: readonly string[];
  readonly properties: ReadonlyMap<string, string>;
  readonly login: ClusterLogin | undefined;
}

/** Asks the cluster of a table. Null if it may not be asked, or does not answer, which is left for the job to report. */
async function ask<Found>(
  { table }: ConnectedTable,
  { guard, logger }: Ports,
  use: (access: Access) => Promise<Found>,
): Promise<Found | null> {
  const options = new TableOptions("kafka", table.options);
  const properties = options.below("properties.");
  if (!table.options.has("topic") || !properties.has("bootstrap.servers")) return null;
  try {
    const login = (await guard?.topicUser?.())?.login;
    // The job is not admitted yet, so a user may reach only the gateway's own cluster.
    if (guard !== undefined && !(login && isWithoutOwnLogin(properties, login.data.addresses))) return null;
    await using admin = new Admin(login?.client ?? adminOptionsOf(properties, undefined));
    return await use({ admin, topics: options.list("topic"), properties, login });
  } catch (err) {
    logger.warn({ topic: table.options.get("topic"), err }, "the topic of a new job could not be checked");
    return null;
  }
}

/** Counts the offsets of the table's existing topics. */
async function offsetCounts(table: ConnectedTable, ports: Ports): Promise<typeof nothing> {
  const counts = await ask(table, ports, async ({ admin, topics: names }) => {
    const topics = await admin.describeTopics([...names], briefly);
    const places = topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition })),
    );
    if (places.length === 0) return nothing;
    const total = async (spec: "earliest" | "latest"): Promise<number> => {
      const wanted = places.map((place) => ({ ...place, spec }));
      return sum(await admin.listOffsets(wanted, briefly), ({ offset }) => offset);
    };
    const deletedCount = await total("earliest");
    return { deletedCount, keptCount: (await total("latest")) - deletedCount };
  });
  return counts ?? nothing;
}

/** A job whose input has an end, such as INSERT … VALUES, is meant to add to the rows, and gets no warning. */
export async function staleRows(
  { plan, settings }: Pick<NewJob, "plan" | "settings">,
  ports: Ports,
): Promise<string[]> {
  if (settings.savepoint) return [];
  const { sinks, sources } = plan.createJob(inspectingHost);
  if (sources.every(({ table }) => ports.connectors.of(table).abilities(table).isBounded)) return [];
  const warnings: string[] = [];
  for (const { table } of sinks) {
    if (table === null || table.table.options.get("connector") !== "upsert-kafka") continue;
    if ((await offsetCounts(table, ports)).keptCount > 0)
      warnings.push(
        `The topic ${table.table.options.get("topic")} has records already, and the job starts without state. Old rows stay in ${table.path[2]} unless the job writes their keys again. To get only its results, delete the topic first, or write to a new one.`,
      );
  }
  return warnings;
}

export async function deletedInput({ plan }: Pick<NewJob, "plan">, ports: Ports): Promise<string[]> {
  const warnings = new Set<string>();
  for (const { table } of plan.createJob(inspectingHost).sources) {
    if (table.table.options.get("connector") !== "kafka") continue;
    const { deletedCount } = await offsetCounts(table, ports);
    if (deletedCount > 0)
      warnings.add(
        `The topic ${table.table.options.get("topic")} no longer has its oldest ${deletedCount} offsets, so the result lacks their records.`,
      );
  }
  return [...warnings];
}

/** Names the topics of a new job in which keys have changed their partition in a way that the job cannot follow. */
export async function unorderedInput({ plan }: Pick<NewJob, "plan">, ports: Ports): Promise<string[]> {
  const tables = plan.createJob(inspectingHost).sources.map(({ table }) => table);
  const ofKafka = tables.filter(({ table }) => table.options.get("connector")?.endsWith("kafka"));
  const lists = await Promise.all(ofKafka.map((table) => ask(table, ports, orderWarnings)));
  return [...new Set(lists.flatMap((warnings) => warnings ?? []))];
}

async function orderWarnings({ admin, login, properties, topics }: Access): Promise<string[]> {
  const divided = (await admin.describeTopics([...topics], briefly)).filter(({ partitions }) => partitions.length > 1);
  if (divided.length === 0) return [];
  const growths = await growthsOf(
    admin,
    divided.map(({ name }) => ({ topic: name, partition: 1 })),
  );
  const options = { ...consumerOptionsOf(properties, login), groupId: undefined, autoCommit: false };
  await using consumer = new Consumer({ ...options, partitionBytesMax: sampleBytes });
  const warnings: string[] = [];
  for (const { name, partitions } of divided) {
    const records = await (await TopicSample.open(consumer, name)).oldest(AbortSignal.timeout(sampleMsMax));
    const keys = records.flatMap(({ key, partition }) => (key === null ? [] : { key: key as Buffer, partition }));
    const growth = unknownGrowthOf(keys, partitions.length, growths.get(name) ?? []);
    if (growth === null) continue;
    const cure =
      growth.earlierCounts === null
        ? `To keep the order, read a copy that \`blum topic repartition\` has made.`
        : `If it had ${growth.earlierCounts.join(" and then ")} partitions before, \`blum topic alter ${name} --set ${growthSetting}=${growth.earlierCounts}\` lets the job keep the order.`;
    warnings.push(
      `Keys of ${name} have changed their partition, and the order of their records is not known: another tool has added partitions, or the new number is not a multiple of the old one. A result such as LAST_VALUE may come from an older record. ${cure}`,
    );
  }
  return warnings;
}
