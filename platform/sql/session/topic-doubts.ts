// Warns a new job of what its topics have or lack: the rows of an earlier writer, input that was deleted, and keys
// whose order is not known.

import { Admin } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { oldestRecords, unknownOrderWarnings } from "../catalog/unknown-order.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import {
  adminOptionsOf,
  type ClusterLogin,
  consumerOptionsOf,
  isWithoutOwnLogin,
} from "../connectors/kafka/cluster-login.ts";
import { TableOptions } from "../connectors/table-options.ts";
import type { NewJob } from "../jobs/jobs.ts";
import { readFieldsOf } from "../jobs/read-fields.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import type { LiveSession } from "./live/live-session.ts";

type Ports = Pick<LiveSession, "connectors" | "guard" | "logger">;

/** A statement must not wait long for a warning. */
const briefly = { timeoutMs: 2000 };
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

const kafkaSourcesOf = ({ plan }: Pick<NewJob, "plan">) =>
  plan.createJob(inspectingHost).sources.filter(({ table }) => table.table.options.get("connector")?.endsWith("kafka"));

async function ofEachSource(job: Pick<NewJob, "plan">, ports: Ports, use: (access: Access) => Promise<string[]>) {
  const lists = await Promise.all(kafkaSourcesOf(job).map(({ table }) => ask(table, ports, use)));
  return [...new Set(lists.flatMap((texts) => texts ?? []))];
}

export const missingTopicsOf = (job: Pick<NewJob, "plan">, ports: Ports): Promise<string[]> =>
  ofEachSource(job, ports, async ({ admin, topics }) => {
    const described = await admin.describeTopics([...topics], briefly);
    return described.filter(({ error }) => error?.code === "UNKNOWN_TOPIC_OR_PARTITION").map(({ name }) => name);
  });

/** Names the topics of a new job in which keys have changed their partition in a way that the job cannot follow. */
export const unorderedInput = (job: Pick<NewJob, "plan">, ports: Ports): Promise<string[]> =>
  ofEachSource(job, ports, ({ admin, login, properties, topics }) =>
    unknownOrderWarnings(admin, consumerOptionsOf(properties, login), topics),
  );

/** Warns if a job reads one field of JSON records in place of another, and the oldest records have only the other. */
export function renamedInput(old: Pick<NewJob, "plan">, wanted: Pick<NewJob, "plan">, ports: Ports): Promise<string[]> {
  const before = new Map(Object.entries(readFieldsOf(kafkaSourcesOf(old))));
  const after = new Map(Object.entries(readFieldsOf(kafkaSourcesOf(wanted))));
  return ofEachSource(wanted, ports, async ({ login, properties, topics }) => {
    const warnings: string[] = [];
    for (const topic of topics) {
      const dropped = before.get(topic)?.filter((path) => !after.get(topic)!.includes(path)) ?? [];
      const added = after.get(topic)!.filter((path) => !before.get(topic)?.includes(path));
      if (dropped.length === 0 || added.length === 0) continue;
      const values = (await oldestRecords(consumerOptionsOf(properties, login), topic)).map(({ value }) =>
        jsonOf(value),
      );
      const isRenamed = (from: string, to: string) => values.some((value) => has(value, from) && !has(value, to));
      const from = dropped.find((path) => added.some((to) => isRenamed(path, to)));
      const to = from && added.find((path) => isRenamed(from, path));
      if (to !== undefined)
        warnings.push(
          `The oldest records of ${topic} have ${from}, which the query no longer reads, but not ${to}. If the field was renamed, the result loses their share. COALESCE(${to}, ${from}) reads both.`,
        );
    }
    return warnings;
  });
}

const has = (value: unknown, path: string): boolean =>
  path.split(".").reduce((inner, name) => Object(inner)[name], value) !== undefined;

/** Null for a record in another format. */
function jsonOf(value: unknown): unknown {
  try {
    return JSON.parse(String(value));
  } catch {
    return null;
  }
}
