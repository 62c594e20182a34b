// Reads the passphrase of a backup. It must come out the same however an editor has saved it, because the file for a
// restore is often typed again on another machine.
import { closeSync, openSync, readSync } from "node:fs";
import { decodeText } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";

const variable = "BLUM_BACKUP_PASSPHRASE";
const fileBytesMax = 4096;

/** Null if the user has given none. The file takes precedence over the variable. */
export function passphraseOf(environment: CliIo["environment"], file: string | undefined): string | null {
  const text = file === undefined ? environment[variable] : decodeText(readPassphraseFile(file));
  if (text === undefined) return null;
  const origin = file === undefined ? variable : `the passphrase file ${file}`;
  const passphrase = text.trim();
  // An empty variable is mostly a secret that was not filled in, and must not lead to a plain backup.
  if (passphrase === "") throw refusal(`${origin} is empty`);
  if (/[\r\n]/.test(passphrase)) throw refusal(`${origin} has more than one line`);
  if (/(?!\t)[\p{Cc}\ufffd]/u.test(passphrase)) throw refusal(`${origin} has control characters, or is not UTF-8`);
  return passphrase;
}

const refusal = (problem: string): CliFailure =>
  new CliFailure(
    problem,
    "give the passphrase as one line of text; `openssl rand -base64 32` makes one",
    exitCode.usage,
  );

/** The file may be a pipe from a password manager, which has no size. */
function readPassphraseFile(file: string): Buffer {
  const bytes = Buffer.alloc(fileBytesMax + 1);
  let length = 0;
  try {
    const descriptor = openSync(file, "r");
    try {
      for (let count = -1; count !== 0; length += count)
        count = readSync(descriptor, bytes, length, bytes.length - length, null);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    const problem = `the passphrase file ${file} cannot be read: ${(error as Error).message}`;
    throw new CliFailure(problem, "check the path in --passphrase-file", exitCode.usage);
  }
  if (length > fileBytesMax) throw refusal(`the passphrase file ${file} has more than ${fileBytesMax} bytes`);
  return bytes.subarray(0, length);
}
