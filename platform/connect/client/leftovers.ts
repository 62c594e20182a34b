// Tells what a deleted source connector leaves in its database, for the command line and the console.
import type { SourceTraces } from "../api/traces.ts";
import { ConnectCallError, type ConnectClient, pathOf } from "./connect-client.ts";

export interface Leftovers extends Required<SourceTraces> {
  /** What the user should know before the deletion. Null if nothing harmful stays. */
  readonly warning: string | null;
}

/** Ask before the deletion: afterwards the worker no longer knows the database. */
export async function leftoversOf(worker: Pick<ConnectClient, "call">, connector: string): Promise<Leftovers> {
  try {
    const {
      keptLog = null,
      shared = [],
      traces = [],
    } = (await worker.call("GET", `${pathOf(connector)}/traces`)) as SourceTraces;
    const warning =
      keptLog &&
      `The database keeps its log for the replication slot ${keptLog.slot}, until its disk is full or the slot is dropped.`;
    return { traces, shared, keptLog, warning };
  } catch (error) {
    if (!(error instanceof ConnectCallError)) throw error;
    // Apache Kafka's worker lacks the route, and a missing connector is reported by the deletion.
    const warning =
      error.status === 404 || error.status === 405
        ? null
        : `It is unknown whether a replication slot stays in a database, where it would fill the disk: ${error.message}`;
    return { traces: [], shared: [], keptLog: null, warning };
  }
}
