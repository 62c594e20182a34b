// Plans the parts of a project that the services hold, each after those that it may use.

import type { Admin } from "@blumfeld/client";
import { isLoopback } from "@blumfeld/core/settings";
import { asUnchanged, type PlannedChange } from "@blumfeld/operations/desired/planned-change";
import type { AssumedTopic } from "@blumfeld/registry/assumed";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { withColumnChecks } from "./column-checks.ts";
import { connectorChanges } from "./connector-changes.ts";
import { lakeChanges } from "./lake-changes.ts";
import { connectorNamesOf, type Planning, type Project } from "./project.ts";
import { runningWork } from "./running-work.ts";
import { schemaChanges } from "./schema-changes.ts";
import { scriptChanges } from "./script-changes.ts";
import { serviceLeftovers } from "./service-leftovers.ts";

export async function serviceChanges(
  planning: Planning,
  admin: Admin,
  ofBrokers: readonly PlannedChange[],
): Promise<PlannedChange[]> {
  requireDistinctConnectors(planning.project);
  const [{ changes, schemas }, topics] = await Promise.all([
    schemaChanges(planning),
    assumedTopics(planning.project, admin, ofBrokers),
  ]);
  const assumed = { schemas, topics };
  const tasks = { count: 0 };
  const ofConnectors = connectorChanges(planning, tasks);
  const [work, connectors, ksql, sql, lake] = await Promise.all([
    isLocal(admin).then((isHere) => runningWork(planning, isHere)),
    ofConnectors,
    scriptChanges(planning, "ksql", assumed),
    scriptChanges(planning, "sql", assumed),
    ofConnectors.then(() => lakeChanges(planning, admin, schemas, tasks)),
  ]);
  const steps = { ksql: ksql.steps, sql: sql.steps };
  const leftovers = serviceLeftovers(planning, work, steps);
  const ofSchemas = withColumnChecks(changes, work, steps);
  return [...ofSchemas, ...connectors, ...ksql.changes, ...sql.changes, ...lake, ...leftovers.map(asUnchanged)];
}

/** Only the services of a cluster on this machine may be at their default addresses. */
const isLocal = async (admin: Admin): Promise<boolean> =>
  (await admin.describeCluster()).nodes.every(({ host }) => isLoopback(host));

/** Two entries for one connector would overwrite each other in every run. */
function requireDistinctConnectors(project: Project): void {
  const { file } = project;
  const names = connectorNamesOf(project);
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated !== undefined)
    throw new CliFailure(`${file}: two entries need the connector ${repeated}`, "rename one of them", exitCode.usage);
}

/** The topics as the scripts will find them. */
async function assumedTopics(
  project: Project,
  admin: Admin,
  changes: readonly PlannedChange[],
): Promise<AssumedTopic[]> {
  if (project.ksql.length + project.sql.length === 0) return [];
  const changed = changes
    .filter(({ kind }) => kind === "topic")
    .map(({ action, name }) => ({ action, name, topic: project.topics.get(name)! }));
  const unsized = changed.filter(({ topic }) => topic !== "absent" && topic.partitions === undefined);
  const namesFor = (wanted: string) => unsized.filter(({ action }) => action === wanted).map(({ name }) => name);
  const existing = namesFor("change");
  const [described, defaultCount] = await Promise.all([
    existing.length === 0 ? [] : admin.describeTopics(existing),
    defaultPartitionCount(admin, namesFor("create")),
  ]);
  const counts = new Map(described.map(({ name, partitions }) => [name, partitions.length]));
  return changed.map(({ name, topic }) => {
    if (topic === "absent") return { name, partitions: 0 };
    const retention = topic.configs["retention.ms"];
    return {
      name,
      partitions: topic.partitions ?? counts.get(name) ?? defaultCount,
      ...(retention !== undefined && { retentionMs: retention === null ? null : Number(retention) }),
    };
  });
}

/** All new topics get the same number, so one that the brokers accept is enough. */
const triedTopicsMax = 20;

async function defaultPartitionCount(admin: Admin, newNames: readonly string[]): Promise<number> {
  const topics = newNames.slice(0, triedTopicsMax).map((name) => ({ name }));
  // A refusal is reported as the obstacle of the topic itself.
  const tried = topics.length === 0 ? [] : await admin.createTopics(topics, { validateOnly: true });
  return Math.max(1, ...tried.map(({ partitions }) => partitions));
}
