// Lets a node of `blum start --brokers` follow its folder, whose absolute path is in its server.properties.

import { existsSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { Disk } from "@blumfeld/core/base";
import { formatProperties, parseProperties } from "@blumfeld/core/settings";
import { CliFailure } from "@blumfeld/terminal/failure";

/** The file beside server.properties that has the path of the node's own data folder at its last start. */
const lastPathName = "last-path";

/** Corrects `log.dirs` if the node's folder was moved or copied, and then returns the former value. Otherwise null. */
export function followMovedNode(disk: Disk, propertiesFile: string, directory: string): string | null {
  const text = disk.readFile(propertiesFile).toString();
  const stored = logDirsOf(text) ?? directory;
  const lastPathFile = `${dirname(propertiesFile)}/${lastPathName}`;
  const lastPath = textOf(disk, lastPathFile);
  const isInPlace = stored === directory || isSameFolder(stored, directory);
  const hasUnusedData = !isInPlace && disk.status(`${directory}/meta.properties`) !== null;
  if (hasUnusedData && lastPath === null && mayHaveMoved(disk, propertiesFile, stored, directory))
    throw new CliFailure(
      `${propertiesFile} has log.dirs=${stored}, but the node also has data in ${directory}`,
      `if you have moved or copied the cluster, set log.dirs to ${directory}; otherwise move that folder away, and make sure that ${stored} is mounted`,
    );
  // Any other value is the user's choice, and the data in the node's own folder may be outdated.
  const hasMoved = hasUnusedData && stored === lastPath;
  if (hasMoved) {
    const line = formatProperties([["log.dirs", directory]]).trimEnd();
    disk.writeFileAtomic(propertiesFile, Buffer.from(text.replace(/^[ \t]*log\.dirs[ \t=:].*/gm, () => line)));
  }
  const ownPath = isInPlace ? stored : directory;
  if (lastPath !== ownPath) disk.writeFileAtomic(lastPathFile, Buffer.from(ownPath));
  return hasMoved ? stored : null;
}

/** Earlier releases did not record the path. A moved node of theirs looks like one whose other disk is not mounted. */
function mayHaveMoved(disk: Disk, propertiesFile: string, stored: string, directory: string): boolean {
  // The folder may come from a system with the other separator.
  const ending = (path: string): string => path.split(/[/\\]/).slice(-2).join("/");
  if (stored.includes(",") || ending(stored) !== ending(directory)) return false;
  if (disk.status(stored) === null) return true;
  const original = textOf(disk, `${dirname(stored)}/${basename(propertiesFile)}`);
  return logDirsOf(original ?? "") === stored;
}

/** A link may lead to the same folder. */
function isSameFolder(one: string, other: string): boolean {
  return existsSync(one) && existsSync(other) && realpathSync.native(one) === realpathSync.native(other);
}

function logDirsOf(text: string): string | undefined {
  return parseProperties(text).findLast(({ name }) => name === "log.dirs")?.value;
}

function textOf(disk: Disk, file: string): string | null {
  return disk.status(file) === null ? null : disk.readFile(file).toString();
}
