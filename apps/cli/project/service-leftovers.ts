// Finds the jobs, queries and connectors that a project has made and no longer declares. Each carries its project's name.
import { projectSetting } from "@blumfeld/core/model";
import { hintWord } from "@blumfeld/host/system";
import type { ListedQuery } from "@blumfeld/ksql/client";
import { type Leftover, notDeclared } from "@blumfeld/operations/desired/leftovers";
import type { ListedJob } from "@blumfeld/sql/client";
import { serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { connectorNamesOf, type Planning } from "./project.ts";
import { type DeclaredSteps, isUndeclared, type RunningWork } from "./running-work.ts";

export function serviceLeftovers(planning: Planning, work: RunningWork, steps: DeclaredSteps): Leftover[] {
  const { project } = planning;
  const declared = connectorNamesOf(project);
  return [
    ...work.connectors
      .filter(({ config, name }) => config[projectSetting] === project.name && !declared.includes(name))
      .map(({ name }) => ({
        kind: "connector",
        name,
        text: `${notDeclared(project.name)}, and it keeps running`,
        removal: `write \`${name}: absent\` under connectors`,
      })),
    ...work.queries
      .filter((query) => query.project === project.name && isUndeclared(steps.ksql, query.id))
      .map((query) => queryLeftover(query, planning)),
    ...work.jobs
      .filter((job) => job.project === project.name && isUndeclared(steps.sql, job.jid))
      .map((job) => jobLeftover(job, planning)),
  ];
}

/** A command that runs the statement at the service with which the plan was made. */
function commandFor(statement: string, service: "ksql" | "sql", { flags, io }: Planning): string {
  const profile = flags.profile === undefined ? "" : ` --profile ${hintWord(flags.profile)}`;
  const address = `--${service === "sql" ? "gateway" : "server"} ${hintWord(serviceAddress(io, flags, service).url)}`;
  return `run blum ${service}${profile} ${address} ${hintWord(statement)}`;
}

const queryLeftover = ({ id, sinks }: ListedQuery, planning: Planning): Leftover => ({
  kind: "query",
  name: id,
  text: `${notDeclared(planning.project.name)}, and it keeps writing ${sinks.join(", ")}`,
  removal: commandFor(`TERMINATE ${/^[A-Z_][A-Z\d_]*$/.test(id) ? id : `\`${id}\``}`, "ksql", planning),
});

function jobLeftover(job: ListedJob, planning: Planning): Leftover {
  const { jid, "materialized-table": table, name, tables = [], title = name } = job;
  const undeclared = notDeclared(planning.project.name);
  if (table !== undefined)
    return {
      kind: "materialized table",
      name,
      text: `${undeclared}, and its job and its topic remain`,
      removal: commandFor(`DROP MATERIALIZED TABLE ${table}`, "sql", planning),
    };
  const outputs = tables.flatMap((each) => (each.use === "write" ? (each.topics ?? each.name ?? []) : []));
  return {
    kind: "job",
    name: title,
    text: `${undeclared}, and it keeps writing ${outputs.join(", ")}`,
    removal: commandFor(`STOP JOB '${jid}'`, "sql", planning),
  };
}
