// `blum ksql apply` and `blum ksql rebuild`: show the server's plan for a script, and carry it out step by step.
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { type KsqlClient, KsqlFailure, type PlanContext, type PlanStep } from "@blumfeld/ksql/client";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { onlyAtTerminal, type ShowProgress, withProgress } from "../base/progress-bar.ts";
import { counted } from "../sql/result-text.ts";
import { warn } from "../sql/run-statements.ts";
import { readScript } from "../sql/script.ts";
import { actionText, type ScriptPlan } from "../sql/script-plan.ts";
import type { Script } from "../sql/statement-failure.ts";
import { progressText } from "./description-text.ts";
import { ksqlFailure } from "./failure.ts";
import { clientOf, execute, queriesNamed } from "./named-query.ts";
import type { ShellFlags } from "./run-shell.ts";
import { withoutContinuations } from "./shell-habits.ts";
import { table } from "./text-parts.ts";

export interface ApplyFlags extends ShellFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly allowLoss?: boolean;
}

const lookEveryMs = 500;
/** A query that fails restarts by itself, and may well succeed then. */
const failuresMax = 2;

function textOf({ action, reason, subject }: PlanStep): string {
  if (action !== "rebuild") return actionText(action);
  return subject.startsWith("table ") ? actionText("recompute", reason) : "rebuild from the retained input, and swap";
}

export async function runApply(io: CliIo, file: string, flags: ApplyFlags): Promise<void> {
  const script = await readScript(io, file);
  await apply(io, await clientOf(io, flags), { ...script, text: withoutContinuations(script.text) }, flags);
}

/** Asks the server for a script's plan. It prints and changes nothing. */
export async function planKsqlScript(
  io: CliIo,
  file: string | Script,
  flags: ApplyFlags,
  context: PlanContext = {},
): Promise<ScriptPlan> {
  const script = typeof file === "string" ? await readScript(io, file) : file;
  const client = await clientOf(io, flags);
  const earlier = context.earlier?.map(withoutContinuations);
  const steps = await stepsOf(client, { ...script, text: withoutContinuations(script.text) }, flags, {
    ...context,
    earlier,
  });
  const failures = await queryFailures(client);
  return {
    steps: steps.map((step) => ({
      form: step.isInsert === true ? "insert" : "definition",
      queryName: step.queryName,
      ids: step.runningIds ?? [],
      fields: step.fields,
      subject: step.subject,
      action: step.action,
      text: textOf(step),
      isChange: step.action !== "unchanged",
      failure: failures.get(step.queryId ?? ""),
      warnings: step.warnings,
    })),
    needsYes: steps.some(needsYes),
    async apply() {
      for (const step of steps) await carryOut(io, client, step, flags);
    },
  };
}

/** A sentence for each query that has failed, by its id. */
export async function queryFailures(client: KsqlClient): Promise<Map<string, string>> {
  const [entity] = await execute(client, "SHOW QUERIES;");
  const queries = entity?.["@type"] === "queries" ? entity.queries : [];
  const failed = queries.filter(({ state, statusCount }) => state === "ERROR" || statusCount?.ERROR);
  return new Map(
    failed.map(({ id }) => [
      id,
      `the query ${id} has failed; see \`blum ksql "EXPLAIN ${id}"\` and \`blum notice list\``,
    ]),
  );
}

export async function runRebuild(io: CliIo, name: string, flags: ApplyFlags): Promise<void> {
  const client = await clientOf(io, flags);
  const queries = await queriesNamed(client, name);
  const query = queries.findLast(({ sinks, statementText }) => sinks.length > 0 && /^CREATE/i.test(statementText));
  if (query === undefined)
    throw new CliFailure(
      `${queries[0]!.id} was not made with CREATE … AS SELECT, so it cannot be rebuilt`,
      "terminate or drop it, and create it again",
    );
  for (const [setting, value] of Object.entries(query.overriddenProperties ?? {}))
    if (!client.properties.has(setting)) client.properties.set(setting, String(value));
  client.properties.set("blumfeld.ksql.rebuild", "always");
  const text = query.statementText.replace(/^(CREATE\s+(?:STREAM|TABLE))\s+IF\s+NOT\s+EXISTS/i, "$1");
  await apply(io, client, { file: null, text }, flags);
}

const needsYes = ({ action, warnings }: PlanStep): boolean => action === "drop" || warnings.length > 0;

function stepsOf(
  client: KsqlClient,
  script: Script,
  flags: ApplyFlags,
  { assumed, ...context }: PlanContext = {},
): Promise<readonly PlanStep[]> {
  if (flags.allowLoss === true) client.properties.set("blumfeld.ksql.rebuild.allow.loss", "true");
  return client.plan(script.text, undefined, assumed, { ...context, warnsOfLoss: true }).catch((error: unknown) => {
    // A message with a place counts its lines from the script's beginning.
    const refused = error instanceof KsqlFailure && !/^line \d/.test(error.message) ? error.statementText : null;
    const start = Math.max(0, script.text.indexOf(refused?.replace(/;$/, "").trim() ?? ""));
    throw ksqlFailure(script.text, error, { script, start });
  });
}

async function apply(io: CliIo, client: KsqlClient, script: Script, flags: ApplyFlags): Promise<void> {
  const steps = await stepsOf(client, script, flags);
  const rows = steps.map((step) => [step.subject, textOf(step)]);
  if (flags.json !== true) io.out(`${table(["what", "plan"], rows)}\n\n`);
  for (const warning of steps.flatMap(({ warnings }) => warnings)) warn(io, warning);
  const isApplied = flags.dryRun !== true && (!steps.some(needsYes) || flags.yes === true);
  if (isApplied) for (const step of steps) await carryOut(io, client, step, flags);
  const count = steps.filter(({ action }) => action !== "unchanged").length;
  report(io, flags, { isApplied, steps }, () =>
    isApplied && count > 0 ? `Applied ${counted(count, "change")}.\n` : "Nothing was changed.\n",
  );
  if (!isApplied && flags.dryRun !== true)
    throw new CliFailure("the plan drops something, or has warnings", "read it, and add --yes to carry it out");
}

async function carryOut(io: CliIo, client: KsqlClient, step: PlanStep, flags: ApplyFlags): Promise<void> {
  // The statement has the values of its variables already.
  client.variables.clear();
  client.properties.clear();
  if (step.action !== "unchanged") {
    for (const [name, value] of Object.entries(step.properties)) client.properties.set(name, value);
    await execute(client, step.statement);
  }
  // An unchanged step may have a rebuild too, if an earlier run of this command was interrupted.
  const { sink } = step;
  if (sink !== null)
    await withProgress(io, sink, (show) => awaitRebuild(client, sink, show), onlyAtTerminal(io, flags));
}

async function awaitRebuild(client: KsqlClient, sink: string, show: ShowProgress): Promise<void> {
  for (let awaited: string | null = null; ; await sleep(systemTimers, lookEveryMs)) {
    const [entity] = await client.execute("SHOW QUERIES;").catch((error: unknown) => {
      throw new CliFailure(
        plainText((error as Error).message),
        `the rebuild of ${plainText(sink)} continues on the server. Run this command again for the rest of the plan`,
      );
    });
    const queries = entity?.["@type"] === "queries" ? entity.queries : [];
    if (awaited !== null && !queries.some(({ id }) => id === awaited))
      throw new CliFailure(
        `${awaited} was terminated before it had rebuilt ${plainText(sink)}`,
        "run this command again",
      );
    const { id, rebuild, state } = queries.find((each) => each.rebuild && each.sinks.includes(sink)) ?? {};
    if (id === undefined || rebuild === undefined) return;
    awaited = id;
    if (state === "ERROR") await checkMayRecover(client, id);
    show(rebuild.doneCount, rebuild.totalCount, `${progressText(rebuild)}${state === "RUNNING" ? "" : `, ${state}`}`);
  }
}

async function checkMayRecover(client: KsqlClient, id: string): Promise<void> {
  const { failedRecord, queryErrors = [] } = (await queriesNamed(client, id))[0]!;
  const last = queryErrors.at(-1);
  if (last === undefined || (queryErrors.length < failuresMax && failedRecord === undefined && last.type !== "USER"))
    return;
  throw new CliFailure(
    `the rebuild ${id} fails: ${plainText(last.errorMessage)}`,
    `it keeps trying. Remove the cause and run this command again, or end it with blum ksql "TERMINATE ${id}"`,
  );
}
