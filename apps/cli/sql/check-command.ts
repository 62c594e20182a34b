// `blum sql check`: lists what of a script will not run on a Flink cluster, or may give other results there.

import { colors } from "@blumfeld/terminal/colors";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command } from "commander";
import { counted } from "./result-text.ts";
import { readScript, statementsOf } from "./script.ts";

const labels = {
  fails: () => colors.red("will not run"),
  differs: () => colors.yellow("may differ"),
  needs: () => "needs a JAR",
  unchecked: () => "not checked",
};

export function createCheckCommand(io: CliIo): Command {
  return (
    new Command("check")
      .description("List what of a script will not run on a Flink cluster, or may give other results there.")
      .argument("<file>", "the script, which is not run; - stands for standard input")
      .option("--json", "print the result as JSON")
      // `sql` has this option too, and commander gives the value to it.
      .action((file: string, _flags: unknown, command: Command) => run(io, file, command.optsWithGlobals()))
  );
}

async function run(io: CliIo, path: string, flags: { readonly json?: boolean }): Promise<void> {
  const script = await readScript(io, path);
  const statements = statementsOf(script);
  const [{ SqlEngine }, { connectors }] = await Promise.all([
    import("@blumfeld/sql/session"),
    import("@blumfeld/connectors"),
  ]);
  const findings = new SqlEngine({ ofConnect: connectors })
    .checkForFlink(statements)
    .map(({ at: { column, line }, effect, message }) => ({ file: script.file, line, column, effect, message }));
  const lines = findings.map(
    ({ column, effect, file, line, message }) =>
      `${plainText(`${file}:${line}:${column}`)}: ${labels[effect]()}: ${plainText(message)}\n`,
  );
  report(
    io,
    flags,
    findings,
    () => lines.join("") || `No known difference in ${counted(statements.length, "statement")}.\n`,
  );
  if (findings.some(({ effect }) => effect === "fails"))
    throw new CliFailure("the script will not run on Flink as it is");
  if (findings.some(({ effect }) => effect === "unchecked"))
    throw new CliFailure("a part of the script could not be checked");
}
