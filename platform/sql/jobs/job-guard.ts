// How a gateway with logins limits a job to what its owner may do. Every run of a job asks its guard first, with the
// tables of the finished plan, so it does not matter by which hint, view or catalog an option has come there.

import type { Owner } from "@blumfeld/service";
import type { ConnectedTable, Connector, ConnectorHost } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import type { LoginData } from "../connectors/kafka/cluster-login.ts";
import type { WorkBudget } from "../operators/base/work-meter.ts";
import { inspectingHost, type StatementPlan } from "./runnable-plan.ts";

/** Who has started a job. It is stored in the job's state, and so in its checkpoints and savepoints. */
export interface Ownership {
  readonly owner: Owner | null;
  /** The administrator for whom the job runs with the gateway's login, because the cluster has no delegation tokens. */
  readonly asServiceFor?: string;
}

export interface StoredOwnership extends Ownership {
  /** The job that has written the state. */
  readonly id: string;
  readonly name: string;
}

export interface TableUse {
  readonly table: ConnectedTable;
  readonly connector: Connector;
  readonly operation: "read" | "write";
}

/** Everything outside the process that a job uses. */
export interface JobNeeds {
  readonly tables: readonly TableUse[];
  /** The folders that the session's settings name, and into which the job writes its state. */
  readonly folders: readonly (readonly [setting: string, path: string])[];
  /** The bucket that the session names for checkpoints. */
  readonly bucket?: string | undefined;
  /** The files of the functions that the job calls. */
  readonly modules: readonly string[];
}

/** What no user of a process may do, whatever their rights are. The methods throw an SqlError. */
export interface Confinement {
  checkJob(needs: JobNeeds): void;
  checkCatalogChange(catalog: string): void;
}

/** Methods reject with an error for which `isRefusal` is true if a right is missing. */
export interface JobGuard {
  readonly ownership: Ownership;
  readonly gateway?: ConnectorHost["gateway"];
  /** The owner's share of the process, as `admit` has found it. Undefined: there is no limit. */
  readonly budget?: WorkBudget | undefined;
  /** Checks all that the job needs. Returns its login; null if its tables have only their own. */
  admit(): Promise<LoginData | null>;
  /** Checks the same again and again, until it calls `ended` or the returned function is called. `name`: the job's. */
  watch(name: string, onLogin: (login: LoginData) => void, ended: (error: Error) => void): () => void;
  /** Checks a file below a table's folder, to which a link or the name of a partition may lead from anywhere. */
  checkFile(path: string, operation: "read" | "write"): Promise<void>;
}

/** Whether the gateway, a broker or the registry has refused the job's user. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, status } = error as { code?: unknown; status?: unknown };
  if (error.name === "HttpError") return status === 401 || status === 403;
  if (error.name === "RegistryCallError") return status === 403;
  return String(code).endsWith("_AUTHORIZATION_FAILED") || isRefusal(error.cause);
}

export function tablesOf(plan: StatementPlan, connectors: Connectors): TableUse[] {
  const uses: TableUse[] = [];
  const add = (table: ConnectedTable, operation: TableUse["operation"]): void =>
    void uses.push({ table, connector: connectors.of(table), operation });
  const { sinks, sources } = plan.createJob({
    ...inspectingHost,
    openLookUp(table) {
      add(table, "read");
      return () => {};
    },
  });
  for (const { table } of sources) add(table, "read");
  for (const { table } of sinks) if (table !== null) add(table, "write");
  return uses;
}
