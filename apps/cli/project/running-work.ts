// Lists what runs in the services of a project's cluster. A service that the file no longer uses may still have its work.
import type { ListedQuery } from "@blumfeld/ksql/client";
import { type ListedJob, listJobs } from "@blumfeld/sql/client";
import { calledServices, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { warningLine } from "../base/warning-line.ts";
import { clientOf as workerOf } from "../connect/worker-flags.ts";
import { execute, clientOf as serverOf } from "../ksql/named-query.ts";
import { gatewayOf } from "../sql/gateway-address.ts";
import type { ScriptStep } from "../sql/script-plan.ts";
import { failureText } from "./obstacle.ts";
import { type Planning, servicesOf } from "./project.ts";

interface ListedConnector {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
}

export interface RunningWork {
  readonly connectors: readonly ListedConnector[];
  readonly queries: readonly ListedQuery[];
  readonly jobs: readonly ListedJob[];
}

/** The steps of a project's scripts. Null: a script could not be planned, so what it declares is not known. */
export type DeclaredSteps = Readonly<Record<"ksql" | "sql", readonly ScriptStep[] | null>>;

/** `isLocal`: whether the cluster is on this machine, so that a service that nobody names may be at its default address. */
export async function runningWork({ flags, io, project }: Planning, isLocal: boolean): Promise<RunningWork> {
  async function ask<Item>(name: "connect" | "ksql" | "sql", list: () => Promise<readonly Item[]>) {
    const isUsed = servicesOf(project).includes(name);
    const isNamed = serviceAddress(io, flags, name).origin !== "default";
    if (!isUsed && !isNamed && !isLocal) return [];
    return list().catch((error: unknown) => {
      const what = `the plan omits what runs in the ${calledServices[name].title}`;
      if (isUsed || isNamed) io.error(warningLine(`${what}: ${failureText(error)}`));
      return [];
    });
  }
  const [connectors, queries, jobs] = await Promise.all([
    ask("connect", async () => {
      const listed = await (await workerOf(io, flags)).call("GET", "/connectors?expand=info");
      return Object.values(listed as Record<string, { readonly info: ListedConnector }>).map(({ info }) => info);
    }),
    ask("ksql", async () => {
      const [entity] = await execute(await serverOf(io, flags), "SHOW QUERIES;");
      return entity?.["@type"] === "queries" ? entity.queries : [];
    }),
    ask("sql", async () => (await listJobs(await gatewayOf(io, flags))).filter(isLasting)),
  ]);
  return { connectors, queries, jobs };
}

/** A query of somebody's session writes no table. */
const isLasting = ({ "materialized-table": table, state, tables = [] }: ListedJob): boolean =>
  table !== undefined || (["RUNNING", "RESTARTING"].includes(state) && tables.some(({ use }) => use === "write"));

/** Whether no step keeps or replaces the job or query with this id. False if the steps are not known. */
export const isUndeclared = (steps: readonly ScriptStep[] | null, id: string): boolean =>
  steps !== null && !steps.some((step) => step.ids.includes(id));
