// Compares what is offered now with the lists of the releases in `released/`. `wider.txt` lists the changes that are
// allowed: an option or function may change if everything that users could write before still works.
import { readdirSync, readFileSync } from "node:fs";

const linesOf = (path: string): string[] =>
  readFileSync(new URL(path, import.meta.url), "utf8")
    .split(/\r?\n/)
    .filter((line) => line !== "" && !line.startsWith("#"));

/** The lines that each release still promises, by the name of its list. */
export function promisedLines(): Map<string, string[]> {
  const wider = new Set(linesOf("wider.txt"));
  const files = readdirSync(new URL("released", import.meta.url));
  return new Map(files.map((file) => [file, linesOf(`released/${file}`).filter((line) => !wider.has(line))]));
}

/** Words in the lists that users never write, and what they are now: a value's name in the help, a type with an alias. */
const renamed = [
  [/ <place>$/, " <position>"],
  [/: CorruptPlace\b/, ": CorruptBatchLocation"],
] as const;

function withNewNames(line: string): string {
  return renamed.reduce((text, [old, now]) => text.replace(old, now), line);
}

const connectorType = /^(export \S+ \w+: (?:Source|Sink)Connector)<\{ (.*); \}>$/;

/** The compiler prints a union of strings in the order in which it first met each of them, in any file. */
const withSortedUnions = (line: string): string =>
  line.replace(/"\w+"( \| "\w+")+/g, (union) => union.split(" | ").sort().join(" | "));

/** A connector's type becomes a line for each of its settings, so that it may get new ones, in any order. */
function promisesOf(line: string): string[] {
  const [, connector, settings] = connectorType.exec(withSortedUnions(line)) ?? [];
  return settings?.split("; ").map((setting) => `${connector} ${setting.replace(/^readonly /, "")}`) ?? [line];
}

/** The promised lines that are not offered, each after the name of its list. */
export function brokenPromises(offered: readonly string[], promised = promisedLines()): string[] {
  const now = new Set(offered.flatMap(promisesOf));
  const isBroken = (line: string): boolean => !now.has(line) && !now.has(withNewNames(line));
  return [...promised].flatMap(([file, lines]) =>
    lines
      .flatMap(promisesOf)
      .filter(isBroken)
      .map((line) => `${file}: ${line}`),
  );
}
