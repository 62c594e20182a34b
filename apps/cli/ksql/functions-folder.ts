// Loads users' functions from the modules in a folder.
import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { errorText, type Functions, functionsWith } from "@blumfeld/ksql";
import { CliFailure } from "@blumfeld/terminal/failure";

/** The built-in functions, and those of the folder if there is one. */
export async function functionsIn(folder: string | undefined): Promise<Functions> {
  const names =
    folder === undefined ? [] : readdirSync(folder).filter((name) => /(?<!\.d|\.test)\.m?[jt]s$/.test(name));
  try {
    return functionsWith(
      await Promise.all(names.sort().map((name) => import(pathToFileURL(resolve(folder!, name)).href))),
    );
  } catch (error) {
    throw new CliFailure(`the functions in ${folder} cannot be loaded: ${errorText(error)}`);
  }
}
