// The functions of a tool that plans statements itself: the built-in ones, and those of the option --functions.
import { builtInFunctions, errorText, type Functions, functionsIn, SqlError } from "@blumfeld/ksql";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { warn } from "../sql/run-statements.ts";

export function userFunctions(io: CliIo, folder: string | undefined): Functions {
  try {
    return folder === undefined ? builtInFunctions : functionsIn(folder, (message) => warn(io, message));
  } catch (error) {
    throw error instanceof SqlError ? new CliFailure(`--functions: ${errorText(error)}`) : error;
  }
}
