// The folders of partitions, such as `country=US`. Readers take the values from these names. So where a disk forbids
// Hive's spelling, or takes it for that of another value, more characters are escaped.
import { join } from "node:path";
import { type FileRules, nameBytesMax, percentEscaped, usableName } from "@blumfeld/host/system";
import { SqlError } from "../../errors.ts";
import type { FileTable } from "./file-table.ts";

export interface FolderDisk {
  readonly rules: FileRules;
  hasExactName(folder: string, name: string): boolean;
  makeFolder(path: string): Promise<void>;
}

/** A partition's path in Hive's spelling. Checkpoints know the partition by it, whatever its folder is called. */
export function partitionPath(
  { nullPartition, partitionNames }: Pick<FileTable, "nullPartition" | "partitionNames">,
  texts: readonly (string | null)[],
): string {
  const levels = texts.map((text, at) => {
    const column = partitionNames[at]!.replace(/[/=]/g, percentEscaped);
    const value = text?.replace(/[\p{Cc}"#%'*/:=?\\{[\]^]/gu, percentEscaped);
    return `${column}=${value ?? nullPartition.replaceAll("/", percentEscaped)}`;
  });
  return levels.join("/");
}

/** Finds or creates the folder for a result of `partitionPath`, and returns its whole path. */
export async function partitionFolder(disk: FolderDisk, root: string, partition: string): Promise<string> {
  let folder = root;
  for (const level of partition.split("/")) if (level !== "") folder = join(folder, await nameIn(disk, folder, level));
  return folder;
}

async function nameIn(disk: FolderDisk, parent: string, level: string): Promise<string> {
  const usable = usableName(level, disk.rules);
  const spellings = [usable, usable.replace(/(?<==).*/s, withoutLetters), withoutLetters(usable)];
  // Another program or an earlier release may have created a name that is only unwise, such as one with a final dot.
  const known = level.search(disk.rules.forbiddenCharacters) < 0 ? [level, ...spellings] : spellings;
  const existing = [...new Set(known)].find((name) => disk.hasExactName(parent, name));
  if (existing !== undefined) return existing;
  let reason = "the disk changes its name";
  for (const name of spellings) {
    try {
      // Creating it before the check lets the disk decide between two jobs that write `a` and `A` at the same moment.
      await disk.makeFolder(join(parent, name));
      if (disk.hasExactName(parent, name)) return name;
    } catch (error) {
      const { code = "" } = error as NodeJS.ErrnoException;
      if (!refusedNameCodes.includes(code)) throw error;
      const bytes = Buffer.byteLength(name);
      reason = bytes > nameBytesMax ? `its name needs ${bytes} bytes, and ${nameBytesMax} are allowed` : code;
      if (bytes > nameBytesMax) break;
    }
  }
  throw new SqlError(
    "run",
    `the partition ${level} cannot have a folder in ${parent}: ${reason}; partition by a shorter or simpler value`,
  );
}

/** Windows reports an invalid name as ENOENT. */
const refusedNameCodes = ["EINVAL", "EILSEQ", "ENAMETOOLONG", "ENOENT"];

function withoutLetters(text: string): string {
  return text.replace(/(%[\dA-F]{2})|[^\d=_-]/gu, (found, escaped?: string) => escaped ?? percentEscaped(found));
}
