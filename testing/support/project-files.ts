// Lists the project's own files, without what was installed, built or fetched. It needs no git repository.
import { readdirSync } from "node:fs";
import { posix } from "node:path";

const notOurs = /^(node_modules|dist|hunt-findings|blumfeld-data.*|\.git|\.work)$/;

/** The files below a folder, in alphabetical order. Each path begins with the folder, unless that is `.`. */
export function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !notOurs.test(name))
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      return entry.isDirectory() ? filesBelow(path) : [path];
    });
}
