// `blum sql apply`: runs a script in the gateway twice, first for its plan and then to carry that out.
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  GatewayClient,
  type GatewayClientOptions,
  GatewayFailure,
  type ListedJob,
  listJobs,
} from "@blumfeld/sql/client";
import { placedStatements } from "@blumfeld/sql/syntax";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type Column, textTable } from "@blumfeld/terminal/text-table";
import { onlyAtTerminal, type ShowProgress, withProgress } from "../base/progress-bar.ts";
import { gatewayOf } from "./gateway-address.ts";
import { counted } from "./result-text.ts";
import { warn } from "./run-statements.ts";
import { readScript, statementsOf } from "./script.ts";
import { actionText, type ScriptPlan, type ScriptStep } from "./script-plan.ts";
import { type Script, statementFailure } from "./statement-failure.ts";

interface ApplyFlags extends ConnectionFlags {
  readonly gateway?: string;
  readonly set: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

interface Step {
  readonly job: string;
  readonly action: string;
  readonly id: string | null;
  /** The job that is cancelled when this one has caught up. */
  readonly outdatedId: string | null;
  readonly reason: string | null;
  readonly warnings: readonly string[];
  readonly fields?: ScriptStep["fields"];
}

const lookEveryMs = 500;
/** A job that fails restarts by itself, and may well succeed then. */
const restartsMax = 2;

const textOf = ({ action, reason }: Step): string =>
  actionText(action === "rebuild" ? "rebuild beside the running job" : action, reason);

const isChange = ({ action, outdatedId }: Step): boolean => action !== "unchanged" || outdatedId !== null;

const columns: readonly Column<Step>[] = [
  { title: "JOB", cell: ({ job }) => job },
  { title: "PLAN", cell: textOf },
];

const isLive = (state = ""): boolean => ["RUNNING", "RESTARTING"].includes(state);

/** `current` is the job that the step leaves alone or replaces in place. */
export function scriptStepOf(step: Step, current?: Pick<ListedJob, "error" | "state">): ScriptStep {
  const { action, fields, id, job, outdatedId, warnings } = step;
  const isFailing = action === "unchanged" && current?.state === "RESTARTING";
  const cause = current?.error ? ` (${current.error})` : "";
  return {
    subject: job,
    ids: [id ?? [], outdatedId ?? []].flat(),
    fields,
    action,
    text: textOf(step),
    isChange: isChange(step),
    addsJob: action !== "unchanged" && outdatedId === null && !isLive(current?.state),
    failure: isFailing ? `the job ${job} has failed and is restarting${cause}; see \`blum sql jobs\`` : undefined,
    warnings,
  };
}

/** Asks the gateway for a script's plan. It changes nothing, and prints only the notes that need no consent. */
export async function planSqlScript(
  io: CliIo,
  file: string | Script,
  flags: ApplyFlags,
  { showsNotes = true } = {},
): Promise<ScriptPlan> {
  const { carryOut, gateway, planned } = await planOf(io, file, flags, showsNotes);
  const jobs = await listJobs(gateway);
  return {
    steps: planned.map((step) =>
      scriptStepOf(
        step,
        jobs.find(({ jid }) => jid === step.id),
      ),
    ),
    needsYes: planned.some(({ warnings }) => warnings.length > 0),
    apply: async () => void (await carryOut()),
  };
}

async function planOf(io: CliIo, file: string | Script, flags: ApplyFlags, showsNotes = true) {
  const script = typeof file === "string" ? await readScript(io, file) : file;
  statementsOf(script);
  const gateway = await gatewayOf(io, flags);
  const settings = parsePairs("--set", flags.set);
  await requireOwnGateway(gateway);
  const { notes, steps: planned } = await runScript(gateway, script, { ...settings, "blumfeld.apply": "plan" });
  if (showsNotes) for (const note of notes) warn(io, note);
  const awaitStep = (step: Step, wait: typeof awaitRows, session?: GatewayClient): Promise<void> =>
    withProgress(io, step.job, (show) => wait(gateway, step, show, session), onlyAtTerminal(io, flags));
  async function carryOut(): Promise<Step[]> {
    const lastRecomputed = planned.findLastIndex(({ action }) => action === "recompute");
    const { steps } = await runScript(
      gateway,
      script,
      { ...settings, "blumfeld.apply": "run" },
      async (step, session) => {
        // A later table that is computed again may read this one, and must find all its rows.
        const isRead = planned.findIndex(({ job }) => job === step.job) < lastRecomputed;
        if (step.action !== "create" || isRead) await awaitStep(step, awaitRows, session);
      },
    );
    for (const step of steps) await awaitStep(step, awaitSwap);
    return steps;
  }
  return { gateway, planned, carryOut };
}

export async function runApply(io: CliIo, file: string, flags: ApplyFlags): Promise<void> {
  const { carryOut, planned } = await planOf(io, file, flags);
  let steps = planned;
  if (flags.json !== true && steps.length > 0) io.out(`${textTable(columns, steps)}\n`);
  const warnings = steps.flatMap((step) => step.warnings);
  for (const warning of warnings) warn(io, warning);
  const isApplied = flags.dryRun !== true && (warnings.length === 0 || flags.yes === true);
  if (isApplied) steps = await carryOut();
  const count = steps.filter(isChange).length;
  report(io, flags, { isApplied, steps: steps.map(({ fields: _, ...shown }) => shown) }, () =>
    isApplied && count > 0 ? `Applied ${counted(count, "change")}.\n` : "No job was changed.\n",
  );
  if (!isApplied && flags.dryRun !== true)
    throw new CliFailure("the plan has warnings", "read them, and add --yes to carry it out");
}

/**
 * Any other gateway would ignore the setting, and start the jobs of a script that is only to be planned. Ours refuses a
 * statement that is harmless otherwise.
 */
async function requireOwnGateway(gateway: GatewayClientOptions): Promise<void> {
  const probe = async (mode: string): Promise<void> => {
    const client = await GatewayClient.open(gateway, { "blumfeld.apply": mode });
    try {
      for await (const page of client.run("SHOW CURRENT CATALOG")) void page;
    } finally {
      await client.close();
    }
  };
  try {
    await probe("plan");
  } catch (error) {
    if (error instanceof GatewayFailure && error.status === 500) return probe("off");
    throw error;
  }
  throw new CliFailure(`${gateway.url} cannot apply a script`, "name a gateway of this version of Blumfeld");
}

/** `notes` are the warnings that need no consent, such as that of a materialized table which is only a view. */
async function runScript(
  gateway: GatewayClientOptions,
  script: Script,
  settings: Record<string, string>,
  afterStep?: (step: Step, session: GatewayClient) => Promise<void>,
): Promise<{ readonly steps: Step[]; readonly notes: ReadonlySet<string> }> {
  const client = await GatewayClient.open(gateway, settings);
  const steps: Step[] = [];
  const notes = new Set<string>();
  try {
    for (const { start, text } of placedStatements(script.text)) {
      const countBefore = steps.length;
      try {
        for await (const page of client.run(text)) {
          if (page.columns[1]?.name === "action") steps.push(...page.rows.map(({ fields }) => stepOf(fields)));
          for (const note of page.warnings ?? []) notes.add(note);
        }
      } catch (error) {
        throw statementFailure(text, error, { script, start });
      }
      for (const step of steps.slice(countBefore)) await afterStep?.(step, client);
    }
  } finally {
    await client.close();
  }
  return { steps, notes };
}

function stepOf(row: readonly (string | null)[]): Step {
  const [job, action, id = null, outdatedId = null, reason = null, warnings, fields] = row;
  return {
    job: job ?? "",
    action: action ?? "",
    id,
    outdatedId,
    reason,
    warnings: warnings ? warnings.split("\n") : [],
    ...(fields && { fields: JSON.parse(fields) as Step["fields"] }),
  };
}

/** Returns the function that shows how far a job is behind. */
function lagProgress(show: ShowProgress): (job: ListedJob) => void {
  let lagMax = 1;
  return ({ "pending-records": lag = null }) => {
    lagMax = Math.max(lagMax, lag ?? 0);
    show(lagMax - (lag ?? lagMax), lagMax, lag === 0 ? "waiting for its checkpoint" : `${lag ?? "?"} records to go`);
  };
}

/** Waits until a table that is computed again has its new rows. An interrupted run may have begun that. */
async function awaitRows(
  gateway: GatewayClientOptions,
  step: Step,
  show: ShowProgress,
  session?: GatewayClient,
): Promise<void> {
  if (step.outdatedId !== null) return;
  const showLag = lagProgress(show);
  let restartsBefore: number | undefined;
  for (; ; await sleep(systemTimers, lookEveryMs)) {
    const job = (await listJobs(gateway)).find(({ jid }) => jid === step.id);
    if (job === undefined) return;
    restartsBefore ??= job.restarts ?? 0;
    const isNew = step.action === "create" || step.action === "recompute";
    const isAwaited = job["is-rebuilding"] === true || (isNew && job["is-behind"] === true);
    if (
      isAwaited
        ? (job.restarts ?? 0) - restartsBefore >= restartsMax
        : job.state === "FAILED" && step.action === "recompute"
    )
      throw new CliFailure(
        `${plainText(step.job)} cannot be computed: ${plainText(job.error ?? "its job has failed")}`,
        "the table keeps the rows that it has, and is not updated. Remove the cause or correct the script, and apply it again",
      );
    if (!isAwaited) return;
    showLag(job);
    await session?.heartbeat();
  }
}

/** Shows a rebuild's progress until the gateway has cancelled the outdated job. */
async function awaitSwap(gateway: GatewayClientOptions, step: Step, show: ShowProgress): Promise<void> {
  const { id, job: title, outdatedId } = step;
  if (outdatedId === null) return;
  const showLag = lagProgress(show);
  let restartsBefore: number | undefined;
  for (; ; await sleep(systemTimers, lookEveryMs)) {
    const jobs = await listJobs(gateway);
    const job = jobs.find(({ jid }) => jid === id);
    const outdated = jobs.find(({ jid }) => jid === outdatedId);
    if (!isLive(outdated?.state) && (isLive(job?.state) || job?.state === "FINISHED")) return;
    if (job !== undefined && job["is-rebuilding"] === undefined)
      throw new CliFailure(
        `${gateway.url} is of an earlier release, and does not end the rebuild of ${plainText(title)} by itself`,
        `upgrade it and apply the script again, or run STOP JOB '${outdatedId}' when the new job has caught up`,
      );
    restartsBefore ??= job?.restarts ?? 0;
    if (job?.["is-rebuilding"] !== true || (job.restarts ?? 0) - restartsBefore >= restartsMax)
      throw new CliFailure(
        `the rebuild of ${plainText(title)} ${job?.error ? `fails: ${plainText(job.error)}` : "has ended"}`,
        `the old job keeps running until a new one has caught up. Correct the script and apply it again, or end the rebuild with STOP JOB '${id}'`,
      );
    showLag(job);
  }
}
