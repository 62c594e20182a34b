// `blum ksql`: ksqlDB's tools.
import { readFile } from "node:fs/promises";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";

export function createKsqlCommand(io: CliIo): Command {
  const ksql = new Command("ksql").description("ksqlDB's language on topics.");
  ksql
    .command("test")
    .description("Run tests of statements without a broker.")
    .requiredOption("--cases <file>", "run cases without expected results, one JSON object in each line")
    .option("--json", "print the results as JSON lines")
    .action(async ({ cases }: { cases: string }) => {
      const { answerQuestion } = await import("@blumfeld/ksql/tester");
      for (const line of (await readFile(cases, "utf8")).split("\n"))
        if (line.trim() !== "") io.out(`${await answerQuestion(line)}\n`);
    });
  return ksql;
}
