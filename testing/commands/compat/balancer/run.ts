// npm run check -- compat balancer: the balancer on Blumfeld and on two releases of Apache Kafka.
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";

export const balancerRun = "balancer";

export async function runBalancer({ say }: { say(line: string): void }): Promise<ClientReport> {
  const startedMs = performance.now();
  const files = ["balancer", "hosts"].map((name) => `testing/commands/compat/balancer/${name}.long.test.ts`);
  const checks = await runTests({ files, deadlineMs: 45 * 60_000, print: say });
  return { client: balancerRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
