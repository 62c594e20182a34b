// Reads and writes Apache Kafka's answers as a readable file: for each request the distinct answers, and for each principal the letter of its answer.
//
//   Metadata 13 by name
//     a  topics[orders!29]
//     b  topics[orders partitions[0, 1]]
//     aabba…                                 one letter for each principal, in their order
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { MatrixRow } from "./matrix.ts";
import type { MatrixPlan } from "./plans.ts";

const folder = join(dirname(fileURLToPath(import.meta.url)), "..", "testdata");
const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
const principalsTitle = "# principals: ";

function answersText({ principals }: MatrixPlan, rows: readonly MatrixRow[]): string {
  const head = [
    "# What Apache Kafka 4.4 answered, written by `COMPAT_RECORD=1 npm run check -- compat security-authorization --against kafka`.",
    principalsTitle + principals.map(({ name }) => name).join(" "),
  ];
  const blocks = rows.map(({ answers, name }) => {
    const distinct = [...new Set(answers)];
    if (distinct.length > letters.length) throw new Error(`${name}: ${distinct.length} different answers`);
    const lines = distinct.map((answer, at) => `  ${letters[at]}  ${answer}`);
    return [name, ...lines, `  ${answers.map((answer) => letters[distinct.indexOf(answer)]).join("")}`].join("\n");
  });
  return `${[...head, ...blocks].join("\n")}\n`;
}

export function writeAnswers(plan: MatrixPlan, rows: readonly MatrixRow[]): void {
  writeFileSync(join(folder, plan.answersFile), answersText(plan, rows));
}

/**
 * Reads the recorded answers. Throws if the file was written for other principals: it has one letter for each principal, in their order, so the letters would
 * be assigned to the wrong ones.
 */
export function readAnswers({ answersFile, principals }: MatrixPlan): MatrixRow[] {
  const rows: { name: string; answers: string[] }[] = [];
  let distinct = new Map<string, string>();
  for (const line of readFileSync(join(folder, answersFile), "utf8").split("\n")) {
    if (line.startsWith(principalsTitle)) {
      const names = principals.map(({ name }) => name).join(" ");
      if (line.slice(principalsTitle.length) !== names)
        throw new Error("the answers are of other principals: record them anew");
    } else if (/^[^ #]/.test(line)) {
      rows.push({ name: line, answers: [] });
      distinct = new Map();
    } else if (/^ {2}\w {2}/.test(line)) distinct.set(line[2]!, line.slice(5));
    else if (line.startsWith("  ")) {
      rows.at(-1)!.answers.push(...[...line.trim()].map((letter) => distinct.get(letter)!));
    }
  }
  return rows;
}
