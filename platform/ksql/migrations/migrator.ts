// Compares the files of migrations with what a server remembers, and applies those that are new.
import { errorText } from "../base/errors.ts";
import { checksumOf, differsInLineEnds, type Migration, MigrationFailure } from "./files.ts";
import { currentKey, type MigrationEvent, type MigrationMetadata, noError, noVersion } from "./metadata.ts";

export interface History {
  /** The versions that were applied, the oldest first. */
  readonly migrated: readonly MigrationEvent[];
  /** The latest attempt, if it has failed or has not ended. */
  readonly unfinished: MigrationEvent | null;
}

/**
 * Reads which migrations a server has applied. The metadata has the latest event under `currentKey`, and each event
 * names the version before it, so this follows that chain back to the first. A latest attempt that has failed or is
 * still running is returned as `unfinished`.
 */
export async function readHistory(metadata: MigrationMetadata): Promise<History> {
  await metadata.checkInitialized();
  const latest = await metadata.read(currentKey);
  // An event is written under its version first, and a run may have ended between the two writes.
  const current = latest?.state === "RUNNING" ? ((await metadata.read(latest.version)) ?? latest) : latest;
  const unfinished = current?.state === "MIGRATED" ? null : current;
  const migrated = current === null || unfinished !== null ? [] : [current];
  let later = current;
  while (later !== null && later.previous !== noVersion) {
    const event = await metadata.read(later.previous);
    if (event?.state !== "MIGRATED" || !(Number(event.version) < Number(later.version)))
      throw new MigrationFailure(
        `the metadata says that version ${later.version} follows ${later.previous}, which is not an earlier version in the state MIGRATED`,
        "look at the metadata's table with a pull query",
      );
    migrated.unshift(event);
    later = event;
  }
  return { migrated, unfinished };
}

export const latestVersionOf = ({ migrated }: History): number => Number(migrated.at(-1)?.version ?? 0);

/** Throws unless each applied version still has its file, unchanged. */
export function checkFiles({ migrated }: History, files: readonly Migration[]): void {
  const problems = migrated.flatMap(({ checksum, name, version }) => {
    const file = files.find((each) => each.version === Number(version));
    if (file === undefined) return `version ${version} (${name}) was applied, but its file is missing`;
    if (checksumOf(file.bytes) === checksum) return [];
    const how = differsInLineEnds(file.bytes, checksum) ? "has other line ends" : "has changed";
    return `${file.fileName} ${how} since it was applied: its checksum was ${checksum}, and is ${checksumOf(file.bytes)}`;
  });
  if (problems.length > 0)
    throw new MigrationFailure(problems.join("\n"), "restore the files, and put changes into a new migration");
}

export type Selection =
  { readonly kind: "all" | "next" } | { readonly kind: "until" | "version"; readonly version: number };

/** The files to apply, in their order. */
export function selected(history: History, files: readonly Migration[], selection: Selection): Migration[] {
  const latest = latestVersionOf(history);
  const pending = files.filter(({ version }) => version > latest);
  if (!("version" in selection)) return selection.kind === "all" ? pending : pending.slice(0, 1);
  const wanted = selection.version;
  if (selection.kind === "until") return pending.filter(({ version }) => version <= wanted);
  if (wanted <= latest)
    throw new MigrationFailure(
      `version ${wanted} is not newer than the current version, ${latest}`,
      "create a new migration",
    );
  const file = pending.find(({ version }) => version === wanted);
  if (file === undefined)
    throw new MigrationFailure(`no file has the version ${wanted}`, "the command info lists the versions");
  return [file];
}

/** Records a migration as RUNNING, calls `run`, and records it as MIGRATED or ERROR. `previous` is 0 for the first. */
export async function recorded(
  metadata: MigrationMetadata,
  { bytes, name, version }: Migration,
  { now, previous }: { readonly now: () => number; readonly previous: number },
  run: () => Promise<void>,
): Promise<void> {
  const running: MigrationEvent = {
    version: String(version),
    name,
    state: "RUNNING",
    checksum: checksumOf(bytes),
    started_on: String(now()),
    completed_on: "",
    previous: previous === 0 ? noVersion : String(previous),
    error_reason: noError,
  };
  const end = (state: string, reason: string) =>
    metadata.write({ ...running, state, completed_on: String(now()), error_reason: reason });
  await metadata.write(running);
  try {
    await run();
  } catch (error) {
    await end("ERROR", errorText(error).split("\n")[0]!).catch((second: unknown) => {
      throw new MigrationFailure(`${errorText(error)}\nThe state ERROR could not be recorded: ${errorText(second)}`);
    });
    throw error;
  }
  await end("MIGRATED", noError);
}
