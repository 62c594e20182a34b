// Loads the functions that users write in TypeScript or JavaScript: './functions.mjs#discount' is what the file exports as `discount`.

import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { dirname, resolve } from "node:path";
import { errorMessage } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import type { ModuleRights } from "../catalog/catalogs.ts";
import { SqlError } from "../errors.ts";
import { type AnyUserFunction, isUserFunction } from "../functions/user/functions.ts";

const form = "Write the file and its export: './functions.mjs#discount'.";

const hashes = new Map<string, string>();

/** The files of functions that this thread has loaded, each with the hash of the content that it had then. */
export const loadedFunctionFiles: ReadonlyMap<string, string> = hashes;

/** The hashes of the loaded files with the functions at these places. Undefined if there are none. */
export function hashesOfPlaces(places: Iterable<string>): Record<string, string> | undefined {
  const paths = new Set(Array.from(places, (place) => resolve(place.split("#")[0]!)));
  const loaded = [...hashes].filter(([path]) => paths.has(path));
  return loaded.length === 0 ? undefined : Object.fromEntries(loaded);
}

/** The error for a file that is needed in its present version, which a process cannot load a second time. */
export const changedFileError = (path: string, consequence: string): SqlError =>
  new SqlError(
    "plan",
    `${path} was changed after this process had loaded it, so ${consequence}. Restart the process, or give the file a new name.`,
  );

export const isChangedOnDisk = (path: string): boolean =>
  hashOf(createRequire(path).resolve(path)) !== hashes.get(path);

/** Whether CREATE FUNCTION names a file, and not a Java class. */
export const isModulePlace = (place: string): boolean => /[#/\\]|\.[cm]?[jt]s$/.test(place);

/**
 * Loads the function at a place such as './functions.mjs#discount'. A relative path starts from the process's working directory. A file is loaded only once.
 * Throws an SqlError if there is no such function.
 */
export function loadFunction(place: string, rights: ModuleRights | null = null): AnyUserFunction {
  const [file, name, ...more] = place.split("#");
  if (file === "" || name === undefined || name === "" || more.length > 0)
    throw new SqlError("run", `'${place}' names no function. ${form}`);
  rights?.require(place);
  const path = resolve(file!);
  const require = createRequire(path);
  try {
    require.resolve(path);
  } catch (error) {
    throw new SqlError(
      "run",
      `There is no file ${path} with the function ${name}. If it was moved, create the function again with its new path.`,
      null,
      { cause: error },
    );
  }
  const found = loadModule(path)[name];
  if (isUserFunction(found)) return found;
  const makers = "scalarFunction, tableFunction, aggregateFunction or another such function";
  throw new SqlError("run", `${path} exports no ${name} that was made with ${makers} of @blumfeld/sql/functions.`);
}

/** The exports of the file at an absolute path. Throws an SqlError if it cannot be loaded. */
export function loadModule(path: string): Readonly<Record<string, unknown>> {
  const require = createRequire(path);
  if (/\.[cm]?ts$/.test(path) && !("typescript" in process.features && process.features.typescript))
    throw new SqlError(
      "run",
      `Node ${process.version} cannot load TypeScript: ${path}. Use Node 22.18 or later, or compile the file to JavaScript.`,
    );
  try {
    const exported = require(path) as Readonly<Record<string, unknown>>;
    if (!hashes.has(path)) hashes.set(path, hashOf(require.resolve(path)));
    return exported;
  } catch (error) {
    const cause = errorMessage(error);
    throw new SqlError("run", `${path} cannot be loaded: ${missingPackageText(cause, path) ?? cause}`, null, {
      cause: error,
    });
  }
}

/** Says what to install if Node's message is about a missing package. */
function missingPackageText(message: string, path: string): string | null {
  const [, name] = /^Cannot find (?:package|module) '((?:@[\w.-]+\/)?\w[\w.-]*)[^']*'/.exec(message) ?? [];
  if (name === undefined) return null;
  const command = /^(blumfeld$|@blumfeld\/)/.test(name)
    ? "npm run package in a clone of Blumfeld, and npm install CLONE/dist/packages/*.tgz"
    : `npm install ${name}`;
  return `the package ${name} is not installed. Run ${command} in ${dirname(path)}.`;
}

const hashOf = (path: string): string => createHash("sha256").update(new FileDisk().readFile(path)).digest("hex");
