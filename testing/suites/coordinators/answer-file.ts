// Reads and writes a text file with Apache Kafka's answers to every transaction request in every state of a transaction: a table per state, with a row per
// request and a column per sender.
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Matrix, type Sender, type SituationRow, senders } from "./matrix.ts";

const file = join(dirname(fileURLToPath(import.meta.url)), "testdata", "transactions-kafka-4.3.txt");
const requestWidth = 34;
const answerWidth = 29;
const title =
  "# What Apache Kafka 4.3 answered, written by `COMPAT_RECORD=1 npm run check -- compat transactions-answers --against kafka`.";

function line(first: string, cells: readonly string[]): string {
  return `  ${first.padEnd(requestWidth)}${cells.map((cell) => cell.padEnd(answerWidth)).join("")}`.trimEnd();
}

export function writeAnswers(matrix: Matrix): void {
  const blocks = [...matrix].map(([situation, rows]) => [
    situation,
    ...rows.map(({ answers, request }) =>
      line(
        request,
        senders.map((sender) => answers[sender]),
      ),
    ),
  ]);
  writeFileSync(file, `${[title, line("# sent by", senders), ...blocks.flat()].join("\n")}\n`);
}

export function readAnswers(): Matrix {
  const matrix = new Map<string, SituationRow[]>();
  let rows: SituationRow[] = [];
  for (const text of readFileSync(file, "utf8").split("\n")) {
    if (text === "" || text.trim().startsWith("#")) continue;
    if (!text.startsWith(" ")) {
      rows = [];
      matrix.set(text, rows);
      continue;
    }
    const [request = "", ...cells] = text.trim().split(/ {2,}/);
    const answers = Object.fromEntries(senders.map((sender, at) => [sender, cells[at] ?? ""]));
    rows.push({ request, answers: answers as Record<Sender, string> });
  }
  return matrix;
}
