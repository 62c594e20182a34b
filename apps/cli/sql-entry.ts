// The entry of dist/sql.cjs: `blum` with `sql` as its only command. The bundle has its own copies of the error classes, so it reports its errors itself.
import type { CliIo } from "@blumfeld/terminal/io";
import { createSqlCommand } from "./commands/sql.ts";
import { inherit, programWithoutCommands, runProgram } from "./program.ts";

/** Does what `runBlum` does, for arguments that begin with `sql`. */
export function runSql(args: readonly string[], io: CliIo): Promise<number> {
  return runProgram(args, io, () => {
    const program = programWithoutCommands(io);
    const command = createSqlCommand(io);
    inherit(command, program);
    return program.addCommand(command);
  });
}
