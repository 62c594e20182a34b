// How all commands print notices, and the exit code that they then have.
import { hintWord } from "@blumfeld/host/system";
import type { ShownNotice } from "@blumfeld/service/notices";
import { exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";

/** A notice, and the name or id of its connector, job or query. */
export interface NamedNotice extends ShownNotice {
  readonly name: string;
}

export const named = (name: string, notices: readonly ShownNotice[] = []): NamedNotice[] =>
  notices.map((notice) => ({ name, ...notice }));

/** Null for a passing notice, which ends with its cause. */
export function dismissCommand({ isPassing, name, subject }: NamedNotice): string | null {
  const endOfOptions = [name, subject].some((word) => word.startsWith("-")) ? "-- " : "";
  return isPassing ? null : `blum notice dismiss ${endOfOptions}${hintWord(name)} ${hintWord(subject)}`;
}

export function headOf({ kind, name, sinceMs, table }: NamedNotice): string {
  const since = new Date(sinceMs).toJSON()?.replace(/\.\d+Z$/, "Z") ?? sinceMs;
  return `${name}: data ${table === undefined ? "" : `of ${table} `}is ${kind} since ${since}`;
}

/** Each notice begins with an empty line, so that the text can follow a table. */
export function noticesText(notices: readonly NamedNotice[]): string {
  const blocks = notices.map((notice) => {
    const dismiss = dismissCommand(notice);
    const lines = [
      ...notice.text.split("\n"),
      ...(notice.repair === undefined ? [] : [`repair: ${notice.repair}`]),
      ...(dismiss === null ? [] : [`dismiss: ${dismiss}`]),
    ];
    return `\n${plainText(headOf(notice))}\n${lines.map((line) => `  ${plainText(line)}\n`).join("")}`;
  });
  return blocks.join("");
}

export function exitIfNoticed(notices: readonly unknown[]): void {
  if (notices.length > 0) process.exitCode = exitCode.failed;
}
