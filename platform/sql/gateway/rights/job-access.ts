// Decides who may see, stop or resume a job. Statements and routes both ask here.
import { type AuditOutcome, coversName } from "@blumfeld/core/security";
import type { RightOptions, ServiceContext, User, UserRights } from "@blumfeld/service";
import { withoutStatementSecrets } from "../../catalog/secret-options.ts";
import type { KnownJob } from "../../jobs/absent-jobs.ts";
import type { JobStatus } from "../../jobs/jobs.ts";
import type { ReasonCount } from "../../jobs/reason-counts.ts";
import type { GatewayPlaces } from "./gateway-places.ts";

type NamedJob = Pick<KnownJob, "id" | "name" | "owner">;

/** An entry applies by the job's name or its beginning, or by its whole id. */
const optionsOf = ({ id, name, owner }: NamedJob): RightOptions => ({
  owner,
  covers: (entry) => coversName(entry, name) || (entry.patternType === "literal" && entry.resourceName === id),
});

export const sees = (rights: UserRights, job: NamedJob): boolean =>
  rights.allows({ operation: "describe", type: "job", name: job.name }, optionsOf(job));

export class JobAccess {
  readonly #context: Pick<ServiceContext, "audit" | "rights">;
  readonly #places: GatewayPlaces;

  constructor(context: Pick<ServiceContext, "audit" | "rights">, places: GatewayPlaces) {
    this.#context = context;
    this.#places = places;
  }

  async list(user: User, jobs: readonly KnownJob[]): Promise<JobStatus[]> {
    const rights = await this.#context.rights.of(user, 0);
    return jobs.filter((job) => sees(rights, job)).map((job) => statusFor(rights, job));
  }

  async visible<Job extends NamedJob>(user: User, jobs: readonly Job[]): Promise<Job[]> {
    const rights = await this.#context.rights.of(user, 0);
    return jobs.filter((job) => sees(rights, job));
  }

  async describe(user: User, job: KnownJob): Promise<JobStatus> {
    await this.require(user, "describe", job);
    return statusFor(await this.#context.rights.of(user), job);
  }

  /** Is called before a job is stopped or gets a savepoint. `folder`: where to, with the setting that says so. */
  async alter(user: User, job: NamedJob, folder: readonly [setting: string, path: string] | null): Promise<void> {
    const { audit, rights } = this.#context;
    await this.require(user, "alter", job);
    if (folder !== null) await this.#places.requireFile(await rights.of(user, 0), ...folder, "write");
    if (user.name !== null) audit.access(user.name, { operation: "alter", type: "job", name: job.name }, true);
  }

  /** Writes a change of a job to the audit log when `work` has ended, and passes its result on. */
  async audited<Result>(
    { name: user }: User,
    job: NamedJob,
    operation: string,
    work: Promise<Result>,
  ): Promise<Result> {
    let outcome: AuditOutcome = "failed";
    try {
      const result = await work;
      outcome = "done";
      return result;
    } finally {
      if (user !== null)
        this.#context.audit.change(user, { operation, type: "job", name: job.name }, outcome, { id: job.id });
    }
  }

  async require(user: User, operation: "describe" | "alter", job: NamedJob): Promise<void> {
    const { rights } = this.#context;
    // A refusal does not tell the name of a job that the user may not see.
    const name = sees(await rights.of(user), job) ? job.name : job.id;
    await rights.require(user, { operation, type: "job", name }, optionsOf(job));
  }
}

const errorForOthers =
  "The job has failed. Only its owner and administrators see why, because the reason may quote rows.";

/** Passwords are for the job's owner only. Errors and samples quote rows, which a right on the job does not give. */
function statusFor(rights: UserRights, job: KnownJob): JobStatus {
  const { status } = job;
  if (rights.name === null || (job.owner === null ? rights.isAdministrator : job.owner === rights.name)) return status;
  const hide = (text: string): string => job.withoutSecrets(withoutStatementSecrets(text));
  const counts = (all: readonly ReasonCount[]): ReasonCount[] =>
    all.map((each) => ({ ...each, sample: rights.isAdministrator ? each.sample : "" }));
  return {
    ...status,
    statement: hide(status.statement),
    steps: status.steps.map((step) => ({ ...step, details: hide(step.details) })),
    error: status.error === null ? null : rights.isAdministrator ? hide(status.error) : errorForOthers,
    failedRecord: rights.isAdministrator ? (status.failedRecord ?? null) : null,
    dropped: counts(status.dropped),
    changedValues: counts(status.changedValues),
  };
}
