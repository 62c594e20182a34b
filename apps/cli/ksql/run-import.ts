// Shows the plan of `blum ksql import`, and carries it out with --yes.
import { type ImportPlan, performImport, prepareImport } from "@blumfeld/ksql/import";
import { RegistryClient } from "@blumfeld/registry/client";
import { type ConnectionFlags, clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { confirmedRegistry } from "../schema/registry-connection.ts";
import { counted } from "../sql/result-text.ts";
import { warn } from "../sql/run-statements.ts";
import { userFunctions } from "./functions-folder.ts";
import { joined, oneLine, paragraph, section } from "./text-parts.ts";

export interface ImportFlags extends ConnectionFlags, PlanFlags {
  readonly serviceId: string;
  readonly registry?: string;
  readonly functions?: string;
  readonly skip?: readonly string[];
  readonly replay?: readonly string[];
  readonly allowLoss?: boolean;
}

export async function runImport(io: CliIo, flags: ImportFlags): Promise<void> {
  const connection = await confirmedRegistry(io, flags);
  const options = {
    client: await clientOptionsOf(io, flags),
    serviceId: flags.serviceId,
    registry: connection === undefined ? null : new RegistryClient(connection),
    functions: userFunctions(io, flags.functions),
    skipped: flags.skip ?? [],
    replayed: flags.replay ?? [],
  };
  const plan = await prepareImport(options);
  const refusal = refusalOf(plan, flags);
  const isImported = refusal === null && isConfirmed(flags);
  if (flags.json !== true) io.out(`${planText(plan)}\n\n`);
  for (const warning of plan.warnings) warn(io, warning);
  if (isImported) await performImport(plan, options);
  const { activeGroups, problems, script, warnings } = plan;
  const queries = plan.queries.map(({ offsets: _, properties: __, ...query }) => query);
  report(io, flags, { isImported, script, queries, problems, activeGroups, warnings }, () =>
    isImported
      ? `Imported. Start the servers with ksql.service.id=${flags.serviceId}, and do not start ksqlDB's again.\n`
      : `Nothing was changed.${refusal === null ? " Add --yes to import." : ""}\n`,
  );
  if (refusal !== null) throw refusal;
}

function refusalOf({ activeGroups, problems, queries }: ImportPlan, { allowLoss }: ImportFlags): CliFailure | null {
  if (activeGroups.length > 0)
    return new CliFailure(
      `servers of this service still run: these groups have members: ${activeGroups.join(", ")}`,
      "stop them. A group keeps a stopped server until its session times out, which takes 45 s by default",
    );
  if (problems.length > 0)
    return new CliFailure(
      `${counted(problems.length, "statement")} cannot be imported`,
      "remove the cause, or leave each out with --skip NAME. Formats with schemas need --registry",
    );
  const losing = queries.filter(({ losses }) => losses.length > 0).map(({ oldId }) => oldId);
  if (losing.length === 0 || allowLoss === true) return null;
  return new CliFailure(
    `the results of these queries would lack records: ${losing.join(", ")}`,
    "accept that with --allow-loss, or leave them out with --skip QUERY",
  );
}

function planText({ problems, queries, script }: ImportPlan): string {
  const indented = (lines: readonly string[]) => paragraph(lines.map((line) => `  ${line}`).join("\n"));
  const verdicts = queries.map(({ effects, how, id, losses, oldId, reason }) =>
    section(
      how === "rebuild"
        ? `${oldId} is rebuilt as ${id}, because ${reason}`
        : `${oldId} continues ${how === "state" ? "with its state" : "from its offsets"}`,
      indented([...effects, ...(losses.length === 0 ? ["Its sources still have all records that it needs."] : losses)]),
    ),
  );
  return joined([
    paragraph(script) || "There is nothing to import.",
    ...verdicts,
    ...problems.map(({ message, name, statement }) =>
      section(`${name} cannot be imported`, indented([oneLine(statement), message])),
    ),
  ]);
}
