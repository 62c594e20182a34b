// The files of migrations: their names, their checksums, and the statements that they may have.
import { createHash } from "node:crypto";
import { firstWordOf } from "../client/client.ts";
import { type ScriptStatement, statementsOf } from "../syntax/script.ts";

export class MigrationFailure extends Error {
  override readonly name = "MigrationFailure";
  readonly nextStep: string;

  constructor(message: string, nextStep = "") {
    super(message);
    this.nextStep = nextStep;
  }
}

export interface MigrationName {
  readonly fileName: string;
  readonly version: number;
  /** The words of the file's name, with blanks for underscores. */
  readonly name: string;
}

export interface Migration extends MigrationName {
  readonly bytes: Buffer;
}

const versionMax = 999_999;

/** The migrations among the files of a folder, by version, and the SQL files whose names have another form. */
export function migrationsAmong(fileNames: readonly string[]): { named: MigrationName[]; misnamed: string[] } {
  const named: MigrationName[] = [];
  const misnamed: string[] = [];
  for (const fileName of fileNames.toSorted()) {
    const [, digits, words] = /^V(?!0{6})(\d{6})__(.+)\.sql$/.exec(fileName) ?? [];
    const last = named.at(-1);
    if (words === undefined) {
      if (/\.k?sql$/i.test(fileName)) misnamed.push(fileName);
    } else if (last?.version === Number(digits))
      throw new MigrationFailure(`${last.fileName} and ${fileName} have the same version`, "rename one of them");
    else named.push({ fileName, version: Number(digits), name: words.replaceAll("_", " ") });
  }
  return { named, misnamed };
}

/** Returns the file name for a new migration. Without `version`, it follows the last one. */
export function newFileName(existing: readonly MigrationName[], description: string, version?: number): string {
  const chosen = version ?? (existing.at(-1)?.version ?? 0) + 1;
  const taken = existing.find((each) => each.version === chosen);
  if (taken !== undefined) throw new MigrationFailure(`${taken.fileName} has this version already`, "choose another");
  if (chosen > versionMax) throw new MigrationFailure(`the version is ${chosen}, and the highest is ${versionMax}`);
  if (!/^[^/\\:*?"<>|\p{Cc}]+$/u.test(description.trim()))
    throw new MigrationFailure(
      `"${description}" cannot be a part of a file's name`,
      'describe it without / \\ : * ? " < > |',
    );
  return `V${String(chosen).padStart(6, "0")}__${description.trim().replaceAll(" ", "_")}.sql`;
}

export const checksumOf = (bytes: Uint8Array): string => createHash("md5").update(bytes).digest("hex");

/** Whether a file would have this checksum with the line ends of another system, as after a checkout by git. */
export const differsInLineEnds = (bytes: Buffer, checksum: string): boolean =>
  ["\n", "\r\n"].some(
    (end) => checksumOf(Buffer.from(bytes.toString("latin1").replace(/\r?\n/g, end), "latin1")) === checksum,
  );

const allowedWords = "CREATE DROP ALTER INSERT DELETE TERMINATE PAUSE RESUME SET UNSET DEFINE UNDEFINE ASSERT".split(
  " ",
);

/**
 * Splits a migration's file into statements. Throws if it has none, if one has no end, or if one begins with a word
 * that a migration may not use, such as SELECT. Their syntax is left for the server to check.
 */
export function checkedStatements(fileName: string, text: string): ScriptStatement[] {
  const statements = statementsOf(text);
  for (const { isComplete, line, text: statement } of statements) {
    const word = firstWordOf(statement);
    if (!allowedWords.includes(word))
      throw new MigrationFailure(
        `${fileName}, line ${line}: a migration cannot have a statement that begins with ${word}`,
        `it may have ${allowedWords.join(", ")}`,
      );
    if (!isComplete)
      throw new MigrationFailure(
        `${fileName}, line ${line}: this statement has no end`,
        "add a semicolon, or close its quote",
      );
  }
  if (statements.length === 0)
    throw new MigrationFailure(`${fileName} has no statements`, "add some, or delete the file");
  return statements;
}
