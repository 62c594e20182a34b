// Refuses CREATE FUNCTION and ALTER FUNCTION if they would load a JavaScript or TypeScript file from the gateway's machine.
// A catalog in a folder can have such functions, so it is refused too.
import { SqlError } from "../errors.ts";
import type { StatementRunner } from "../session/execution.ts";
import { isModulePlace } from "../session/module-function.ts";
import { type ObjectName, parseScript } from "../syntax/index.ts";

export const withoutModules = (runner: StatementRunner): StatementRunner => ({
  get settings() {
    return runner.settings;
  },
  async execute(text) {
    for (const statement of /\b(function|catalog)\b/i.test(text) ? parseScript(text) : []) {
      const refusal = (what: string, { at }: ObjectName) =>
        new SqlError(
          "run",
          `This gateway loads no ${what} from files. Its setting sql-gateway.functions.enable=true allows it.`,
          at,
        );
      if (
        (statement.kind === "createFunction" || statement.kind === "alterFunction") &&
        isModulePlace(statement.className)
      )
        throw refusal("functions", statement.name);
      if (statement.kind === "createCatalog" && statement.options.has("path"))
        throw refusal("catalogs", statement.name);
    }
    return runner.execute(text);
  },
  complete: (text, position) => runner.complete(text, position),
  close: () => runner.close(),
});
