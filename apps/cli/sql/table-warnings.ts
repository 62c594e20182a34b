// Warns the reader of a materialized table whose job is in trouble. A session in the gateway does that itself, but the
// private session of `blum sql` sees only the table's topic.
import { errorMessage } from "@blumfeld/core/base";
import { type HttpFetch, isDormant } from "@blumfeld/host/http";
import { type ListedJob, listJobs } from "@blumfeld/sql/client";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { serviceAddress } from "@blumfeld/terminal/connection/service-address";
import type { CliIo } from "@blumfeld/terminal/io";
import { runningGateway } from "./gateway-address.ts";

/** The result is printed already, and the command should not wait long for a remark. */
const answerSecondsMax = 3;

/** `jobs`: those that the user may see. */
export function troubleOf(jobs: readonly ListedJob[], topic: string): string[] {
  const writes = ({ tables = [] }: ListedJob): boolean =>
    tables.some(({ topics, use }) => use === "write" && topics?.includes(topic) === true);
  const job = jobs
    .filter((each) => each["materialized-table"] !== undefined && writes(each))
    .sort((one, other) => other["start-time"] - one["start-time"])[0];
  if (job === undefined) return [];
  const { error, notices = [], restarts = 0, state } = job;
  // Between two failures a job is RUNNING for a moment.
  const isFailing = state === "RESTARTING" || (restarts > 0 && job["checkpoint-time"] === null);
  const condition = isFailing ? "failing" : state === "RUNNING" || state === "FINISHED" ? null : state.toLowerCase();
  const reason = error ? `: ${error.split("\n", 1)[0]}` : ".";
  return [
    ...(condition === null ? [] : [`The rows of ${topic} may be outdated, because its job is ${condition}${reason}`]),
    ...notices.map(({ text }) => `The materialized table ${topic} has a notice: ${text}`),
  ];
}

/** `topics`: the keyed tables of SQL that the session has read. */
export async function tableWarnings(io: CliIo, flags: ConnectionFlags, topics: readonly string[]): Promise<string[]> {
  if (topics.length === 0 || (await isDormant(serviceAddress(io, flags, "sql").url))) return [];
  try {
    const gateway = await runningGateway(io, { ...flags, timeout: `${answerSecondsMax}` });
    if (gateway === undefined) return [];
    const signal = AbortSignal.timeout(answerSecondsMax * 1000);
    const fetch: HttpFetch = (url, init) => gateway.fetch(url, { ...init, signal });
    const jobs = await listJobs({ url: gateway.url, fetch });
    return topics.flatMap((topic) => troubleOf(jobs, topic));
  } catch (error) {
    // A reader may lack the permission to use the gateway.
    const { status } = error as { readonly status?: number };
    return status === 401 || status === 403
      ? []
      : [`The state of the jobs of ${topics.join(", ")} is unknown: ${errorMessage(error)}`];
  }
}
