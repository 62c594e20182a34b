// Plans the SQL and ksqlDB scripts of a project, with the planners of `blum sql apply` and `blum ksql apply`.
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import type { Assumed } from "@blumfeld/registry/assumed";
import { CliFailure } from "@blumfeld/terminal/failure";
import { planKsqlScript } from "../ksql/run-apply.ts";
import { planSqlScript } from "../sql/run-apply.ts";
import { readScript } from "../sql/script.ts";
import type { ScriptPlan, ScriptStep } from "../sql/script-plan.ts";
import type { Script } from "../sql/statement-failure.ts";
import { orObstacle } from "./obstacle.ts";
import { type Planning, pathIn } from "./project.ts";
import { Definitions } from "./script-sequence.ts";

type Kind = "ksql" | "sql";

interface Surroundings {
  /** The scripts before this one. ksqlDB's may define its streams and tables; those of SQL end with their sessions. */
  readonly earlier: readonly string[];
  /** Missing when the earlier changes have been made. */
  readonly assumed?: Assumed;
}

function planScript(
  planning: Planning,
  kind: Kind,
  script: Script,
  { assumed, earlier }: Surroundings,
): Promise<ScriptPlan> {
  const { flags, io, project } = planning;
  if (kind === "ksql") return planKsqlScript(io, script, flags, { assumed, earlier, project: project.name });
  const set = [`blumfeld.apply.project=${project.name}`];
  if (assumed !== undefined) set.push(`blumfeld.apply.assumed=${JSON.stringify(assumed)}`);
  return planSqlScript(io, script, { ...flags, set }, { showsNotes: assumed !== undefined });
}

/** `steps` has those of all scripts, or is null if one of them could not be planned. */
export async function scriptChanges(planning: Planning, kind: Kind, assumed: Assumed) {
  const { flags, io, project } = planning;
  const changes: PlannedChange[] = [];
  const definitions = new Definitions();
  const texts: string[] = [];
  const allSteps: ScriptStep[] = [];
  for (const name of project[kind]) {
    const planned = await orObstacle(kind, name, async () => {
      const script = await readScript(io, pathIn(project, name));
      const earlier = [...texts];
      const jobCount = allSteps.filter(({ addsJob }) => addsJob).length;
      const { steps } = await planScript(planning, kind, script, { earlier, assumed: { ...assumed, jobCount } });
      const changed = steps.filter(({ isChange }) => isChange);
      definitions.add(name, steps);
      texts.push(script.text);
      allSteps.push(...steps);
      const warnings = [...new Set(steps.flatMap((step) => step.warnings))];
      const make = async (): Promise<void> => {
        // What was assumed exists now, and only a plan of the real state may run.
        const plan = await planScript(planning, kind, script, { earlier });
        if (plan.needsYes && flags.yes !== true)
          throw new CliFailure("after the earlier changes, its plan has warnings", "read them with `blum plan`");
        await plan.apply();
      };
      const change: PlannedChange = {
        action: steps.every(({ action }) => action === "create") ? "create" : "change",
        kind,
        name,
        details: changed.map(({ subject, text }) => `${subject} (${text})`),
        warnings,
        failures: steps.flatMap(({ failure }) => failure ?? []),
        needsYes: warnings.length > 0 || changed.some(({ action }) => action === "drop"),
        isUnchanged: changed.length + warnings.length === 0,
        make,
      };
      return [change];
    });
    changes.push(...planned);
  }
  return { changes, steps: texts.length === project[kind].length ? allSteps : null };
}
