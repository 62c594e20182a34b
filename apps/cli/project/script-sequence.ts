// Refuses two scripts of a project that define one thing differently, because they would undo each other in every run.
import { CliFailure } from "@blumfeld/terminal/failure";
import type { ScriptStep } from "../sql/script-plan.ts";

type Step = Pick<ScriptStep, "form" | "isChange" | "queryName" | "subject">;

const identityOf = ({ queryName, subject }: Step): string => (queryName === undefined ? subject : `query ${queryName}`);

export class Definitions {
  readonly #earlier = new Map<string, { readonly script: string; readonly isChange: boolean }>();

  add(script: string, steps: readonly Step[]): void {
    for (const step of steps) {
      const earlier = this.#earlier.get(identityOf(step));
      // ksqlDB has planned a CREATE after the earlier script's changes, so an unchanged one agrees with that script.
      const isRepetition = step.form === "definition";
      if (earlier !== undefined && (step.isChange || (earlier.isChange && !isRepetition)))
        throw new CliFailure(
          `${identityOf(step)} is also defined in ${earlier.script}`,
          `keep its statements in one script${step.form === "insert" ? ", or give each its own QUERY_ID" : ""}`,
        );
    }
    for (const step of steps) {
      const isChange = step.isChange || this.#earlier.get(identityOf(step))?.isChange === true;
      this.#earlier.set(identityOf(step), { script, isChange });
    }
  }
}
