// The jobs of the SQL gateway as users of topics.
import type { Fault } from "../../contract/index.ts";
import { shownNotices } from "../base/notices.ts";
import type { Target } from "../requests/neighbours.ts";
import { systemOfTable } from "../usage/outer-systems.ts";
import { faultOf, matching, type Told, type User, unique, userOf } from "../usage/user.ts";
import { type FlinkJob, listedJobs, titleOf } from "./job-pages.ts";

/** A job that has failed for good is reported for so long, unless a job of its name was started since. */
const failedMsMax = 86_400_000;
/** A job that runs again is reported for so long after its last restart. The gateway waits up to a minute between two. */
const restartedMsMax = 120_000;

interface Restarts {
  readonly count: number;
  /** When the count was seen to grow. */
  readonly grownMs: number;
}

export class JobUsers {
  #restarts = new Map<string, Restarts>();

  async read(gateway: Target, topics: readonly string[], nowMs: number): Promise<Told> {
    return this.from(await listedJobs(gateway), topics, nowMs);
  }

  from(all: readonly FlinkJob[], topics: readonly string[], nowMs: number): Told {
    const jobs = all.filter((job) => job["end-time"] < 0 || job.notices?.length || isUnmended(job, all, nowMs));
    this.#restarts = new Map(
      jobs.map(({ jid, restarts: count = 0, state }) => {
        const before = this.#restarts.get(jid);
        const hasGrown = state === "RESTARTING" || (before !== undefined && count > before.count);
        return [jid, { count, grownMs: hasGrown ? nowMs : (before?.grownMs ?? Number.NEGATIVE_INFINITY) }];
      }),
    );
    const users = jobs.map((job) => {
      const hasRestarted = nowMs - this.#restarts.get(job.jid)!.grownMs < restartedMsMax;
      return jobUser(job, faultOfJob(job, hasRestarted), topics);
    });
    return { users, isWhole: jobs.every(({ tables }) => tables !== undefined) };
  }
}

/** A SELECT that has failed has told its client. */
function isUnmended(job: FlinkJob, all: readonly FlinkJob[], nowMs: number): boolean {
  if (job.state !== "FAILED" || nowMs - job["end-time"] > failedMsMax) return false;
  if (job.tables?.every(({ use }) => use === "read")) return false;
  return !all.some((other) => other.name === job.name && other["start-time"] > job["start-time"]);
}

function faultOfJob(job: FlinkJob, hasRestarted: boolean): Fault | null {
  const { error, restarts = 0, state } = job;
  const name = `SQL job \`${titleOf(job)}\``;
  if (state === "FAILED") return faultOf("problem", "failed", `${name} has failed`, error);
  // Between two failures a job is RUNNING for a moment.
  const isFailing = state === "RESTARTING" || (restarts > 0 && job["checkpoint-time"] === null);
  if (isFailing) return faultOf("problem", "restarting", `${name} fails and restarts`, error);
  return hasRestarted ? faultOf("warning", "restarted", `${name} has just been restarted`, error) : null;
}

function jobUser(job: FlinkJob, fault: Fault | null, topics: readonly string[]): User {
  const { jid: id, tables = [] } = job;
  const name = titleOf(job);
  const used = (use: "read" | "write") => tables.filter((table) => table.use === use);
  const topicsFor = (use: "read" | "write"): string[] =>
    unique(
      used(use).flatMap(({ "topic-pattern": pattern, topics: named = [] }) =>
        pattern === undefined ? named : (matching(pattern, topics) ?? []),
      ),
    );
  const systemsFor = (use: "read" | "write") =>
    used(use).flatMap((table) => (table.topics === undefined ? systemOfTable(id, table.connector, table.name) : []));
  const records = job["pending-records"] ?? null;
  return userOf({
    id: `job ${id}`,
    kind: "job",
    role: "SQL job",
    name,
    about: { kind: "job", name, id },
    reads: topicsFor("read"),
    writes: topicsFor("write"),
    groups: used("read").flatMap(({ group }) => group ?? []),
    sources: systemsFor("read"),
    sinks: systemsFor("write"),
    fault,
    notices: shownNotices(job.notices),
    rate: job["rows-per-second"] ?? null,
    lag: records === null ? null : { records, ms: null, bytes: null },
  });
}
