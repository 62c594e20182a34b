// Loads users' functions from the modules in `ksql.extension.dir`.
import { resolve } from "node:path";
import { FileDisk } from "@blumfeld/host/disk";
import { loadModule } from "@blumfeld/sql/modules";
import { refusal } from "../base/errors.ts";
import { type Functions, functionsWith } from "../functions/index.ts";

/** The built-in functions and those of the folder. Throws an SqlError if the folder or a module cannot be used. */
export function functionsIn(folder: string, warn: (message: string) => void): Functions {
  const disk = new FileDisk();
  if (disk.status(folder) === null)
    throw refusal(`The folder ${folder} does not exist. Create it, or remove ksql.extension.dir.`);
  const files = disk
    .listDirectory(folder)
    .flatMap(({ isDirectory, name }) => (isDirectory ? [] : [name]))
    .sort();
  for (const name of files.filter((each) => each.endsWith(".jar")))
    warn(
      `${name} is not loaded, because this server runs no Java; docs/sql/ksql/user-functions.md shows how to write its functions`,
    );
  const modules = files.filter((name) => /\.[cm]?[jt]s$/.test(name) && !/\.(d|test)\.[cm]?[jt]s$/.test(name));
  return functionsWith(modules.map((name) => loadModule(resolve(folder, name))));
}
