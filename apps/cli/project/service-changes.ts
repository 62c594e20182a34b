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
  const { changes, schemas } = await schemaChanges(planning);
  const assumed = { schemas, topics: await assumedTopics(planning.project, admin, ofBrokers) };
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

async function assumedTopics(project: Project, admin: Admin, changes: readonly PlannedChange[]) {
  const topics: AssumedTopic[] = [];
  for (const { action, name } of changes.filter(({ kind }) => kind === "topic")) {
    const topic = project.topics.get(name)!;
    if (topic === "absent") {
      topics.push({ name, partitions: 0 });
      continue;
    }
    const retention = topic.configs["retention.ms"];
    topics.push({
      name,
      partitions: topic.partitions ?? (await partitionCountOf(admin, name, action === "create")),
      ...(retention !== undefined && { retentionMs: retention === null ? null : Number(retention) }),
    });
  }
  return topics;
}

async function partitionCountOf(admin: Admin, name: string, isNew: boolean): Promise<number> {
  if (!isNew) return (await admin.describeTopics([name]))[0]!.partitions.length;
  // A refusal is reported as the obstacle of the topic itself.
  const [tried] = await admin.createTopics([{ name }], { validateOnly: true });
  return Math.max(1, tried?.partitions ?? 1);
}
