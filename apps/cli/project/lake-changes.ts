// Finds the lake tables of a project whose connectors are missing or differ. They are those of `blum lake add TOPIC`.
import { type Admin, describeTable } from "@blumfeld/client";
import { projectSetting } from "@blumfeld/core/model";
import { systemTimers } from "@blumfeld/host/process";
import { besideOthers } from "@blumfeld/operations/desired/change-batches";
import type { DesiredTable } from "@blumfeld/operations/desired/desired-state";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { type AssumedSchema, withAssumedSchemas } from "@blumfeld/registry/assumed";
import { listJobs } from "@blumfeld/sql/client";
import { CliFailure } from "@blumfeld/terminal/failure";
import { storedConfig } from "../connect/connector-calls.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { type AddFlags, plannedSink, samplerOf } from "../lake/add.ts";
import {
  type Format,
  formats,
  type Sample,
  type Sampler,
  sampleOfSchema,
  sampleOfSink,
} from "../lake/record-format.ts";
import { sinkNameOf, tableNameOf } from "../lake/topic-routes.ts";
import { registryOf } from "../schema/registry-connection.ts";
import { gatewayOf } from "../sql/gateway-address.ts";
import { connectorDraft } from "./connector-changes.ts";
import { awaitJobTable } from "./job-table.ts";
import type { Planning } from "./project.ts";
import { type Draft, type PlannedTasks, planWithBudget } from "./task-budget.ts";

/** Planning a table may read records of its topic, with a client of its own. */
const tablesAtOnceMax = 16;

const differs = ({ isUnchanged }: PlannedChange): boolean => isUnchanged !== true;

export async function lakeChanges(
  planning: Planning,
  admin: Admin,
  schemas: readonly AssumedSchema[],
  tasks: PlannedTasks,
): Promise<PlannedChange[]> {
  const { io, project } = planning;
  if (project.lake.size === 0) return [];
  const existing = new Set((await admin.listTopics()).map(({ name }) => name));
  const entries = Array.from(project.lake, ([topic, table]) => {
    const name = tableNameOf(topic, table.table);
    const draft = async (): Promise<Draft> => {
      const declared = project.topics.get(topic);
      if (declared === "absent" || (declared === undefined && !existing.has(topic)))
        throw new CliFailure(`there will be no topic ${topic}`, "declare it under topics");
      const flags = {
        ...planning.flags,
        ...addFlagsOf({ ...table, set: { ...table.set, [projectSetting]: project.name } }),
      };
      const ofRecords = existing.has(topic) ? await samplerOf(io, topic, flags) : null;
      // The same file must not change a table that has rows, only because its topic has other records today.
      const stored = await storedConfig(await clientOf(io, flags), sinkNameOf(name));
      const sample: Sampler = async (part) =>
        sampleOfSink(stored ?? {}, part) ??
        (await ofRecords?.(part)) ??
        (await sampleOfSubject(planning, schemas, `${topic}-${part}`)) ??
        // A key without a schema cannot be read in the format of the values.
        (part === "key" && table.key !== undefined ? { format: "string", isChange: false } : null);
      const isDefined = async () => (await describeTable(admin, topic)).definition !== null;
      if (table.format === undefined && !(await isDefined()) && (await sample("value")) === null)
        throw new CliFailure(
          `${topic} has no record and no schema that shows its format`,
          "add one, as in format: json",
        );
      const plan = () => plannedSink(io, topic, flags, sample);
      const { connector, warnings, worker } = await plan();
      // The sink names the topic's source connector, which may exist only by then.
      const make = async (): Promise<void> => {
        if (project.sql.length > 0 && stored === null && table.key === undefined && table.append !== true)
          await awaitJobTable(topic, await listJobs(await gatewayOf(io, planning.flags)), isDefined, systemTimers);
        await (await plan()).store();
      };
      // The sink's settings have the columns of a live table, to which a script of the same run may add one.
      const follow = async (): Promise<void> => {
        if (project.sql.length + project.ksql.length === 0 || !(await isDefined())) return;
        const now = await plan();
        if ((await (await connectorDraft(worker, "table", now.connector)).plan(0)).some(differs)) await now.store();
      };
      const ofTable = ([found]: readonly PlannedChange[]): PlannedChange =>
        found !== undefined && differs(found)
          ? {
              ...found,
              name,
              warnings: [...(found.warnings ?? []), ...warnings],
              ...besideOthers(make, found.batched?.stage),
            }
          : {
              action: "change",
              kind: "table",
              details: [],
              isUnchanged: true,
              ...found,
              name,
              ...besideOthers(follow),
            };
      const ofSink = await connectorDraft(worker, "table", connector);
      return { ...ofSink, plan: async (taskCount) => [ofTable(await ofSink.plan(taskCount))] };
    };
    return { kind: "table", name, draft };
  });
  return planWithBudget(entries, tasks, tablesAtOnceMax);
}

function addFlagsOf({ format, interval = "60", set, ...rest }: DesiredTable): AddFlags {
  if (format !== undefined && !formats.includes(format))
    throw new CliFailure(`${format} is not a valid format`, `choose from ${formats.join(", ")}`);
  return {
    ...rest,
    ...(format !== undefined && { format: format as Format }),
    interval,
    set: Object.entries(set).map(([name, value]) => `${name}=${value ?? ""}`),
  };
}

async function sampleOfSubject(
  { flags, io, project }: Planning,
  schemas: readonly AssumedSchema[],
  subject: string,
): Promise<Sample | null> {
  if (project.schemas.length === 0) return null;
  const registry = withAssumedSchemas(await registryOf(io, flags), schemas);
  const exists = schemas.some((one) => one.subject === subject) || (await registry.versions(subject)).length > 0;
  return exists ? sampleOfSchema(await registry.version(subject, "latest")) : null;
}
