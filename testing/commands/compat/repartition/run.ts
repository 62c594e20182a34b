// npm run check -- compat repartition: a new number of partitions on Blumfeld and on Apache Kafka.
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";

export const repartitionRun = "repartition";

export async function runRepartition({ say }: { say(line: string): void }): Promise<ClientReport> {
  const startedMs = performance.now();
  const files = ["testing/commands/compat/repartition/repartition.long.test.ts"];
  const checks = await runTests({ files, deadlineMs: 20 * 60_000, print: say });
  return { client: repartitionRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
