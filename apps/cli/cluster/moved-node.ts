// Lets a node of `blum start --brokers` follow its folder, whose absolute path is in its server.properties.
import { basename, dirname } from "node:path";
import type { Disk } from "@blumfeld/core/base";
import { formatProperties, parseProperties } from "@blumfeld/core/settings";

/** Corrects `log.dirs` if the node's folder was moved or copied, and then returns the former value. Otherwise null. */
export function followMovedNode(disk: Disk, propertiesFile: string, directory: string): string | null {
  const text = disk.readFile(propertiesFile).toString();
  const stored = parseProperties(text).findLast(({ name }) => name === "log.dirs")?.value ?? directory;
  // The folder may come from a system with the other separator.
  const ending = (path: string): string => path.split(/[/\\]/).slice(-2).join("/");
  if (stored === directory || stored.includes(",") || ending(stored) !== ending(directory)) return null;
  const exists = (path: string): boolean => disk.status(path) !== null;
  // The original of a copy has its own properties beside it. Another place that exists is the user's choice.
  const isChosen = exists(stored) && !exists(`${dirname(stored)}/${basename(propertiesFile)}`);
  if (isChosen || !exists(`${directory}/meta.properties`)) return null;
  const line = formatProperties([["log.dirs", directory]]).trimEnd();
  disk.writeFileAtomic(propertiesFile, Buffer.from(text.replace(/^[ \t]*log\.dirs[ \t=:].*/gm, () => line)));
  return stored;
}
