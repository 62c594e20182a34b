// Reads and parses the script of a command.
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { decodeText } from "@blumfeld/core/base";
import { parseScript, type Statement } from "@blumfeld/sql/syntax";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { type Script, statementFailure } from "./statement-failure.ts";

/** The path `-` stands for standard input. */
export async function readScript(io: CliIo, path: string): Promise<Script> {
  const chunks: Uint8Array[] = [];
  if (path !== "-") chunks.push(readFileSync(path));
  else for await (const chunk of io.input ?? process.stdin) chunks.push(chunk);
  return decodeScript(path === "-" ? "standard input" : path, Buffer.concat(chunks));
}

/** Reads a script in UTF-8, or in UTF-16 with a byte order mark. */
export function decodeScript(file: string, bytes: Buffer): Script {
  const text = decodeText(bytes);
  const isUtf16 = bytes.length >= 2 && [0xfffe, 0xfeff].includes(bytes.readUInt16BE());
  // A wrong guess of the encoding would change the script's strings, and with them its results.
  if (isUtf16 || (isUtf8(bytes) && !text.includes("\0"))) return { file, text };
  const lines = bytes.toString("latin1").split(/\r\n|\r|\n/);
  const line = lines.findIndex((each) => each.includes("\0") || !isUtf8(Buffer.from(each, "latin1"))) + 1;
  throw new CliFailure(`${file}, line ${line}: the script is not valid UTF-8`, "save it as UTF-8");
}

/** Parses the whole script before its first statement runs, so that a mistake in a later statement is reported in time. */
export function statementsOf(script: Script): readonly Statement[] {
  try {
    return parseScript(script.text);
  } catch (error) {
    throw statementFailure(script.text, error, { script, start: 0 });
  }
}
