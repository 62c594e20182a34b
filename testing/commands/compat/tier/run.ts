// npm run check -- compat tier: runs Blumfeld's broker with an S3 server as its remote storage. Apache Kafka's consumer
// reads the records, and the classes with which Kafka's brokers use __remote_log_metadata read that topic. Then the
// broker restarts, and everything is read again.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startByCommand } from "../runner/broker.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { javaProgram } from "../runner/java.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";
import { makeBucket, s3Properties, startMoto } from "./moto.ts";

export const tierRun = "tier";
const bucket = "cold";
const programMsMax = 180_000;

export async function runTier(options: {
  readonly command: string;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const { command, say, verbose } = options;
  const program = await javaProgram(["tier"], "TierMain");
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-tier-"));
  const s3 = await startMoto(join(workDir, "moto.log"));
  const checks: Check[] = [];
  try {
    await makeBucket(s3.endpoint, bucket);
    for (const phase of ["write", "again"]) {
      const broker = await startByCommand(command, {
        dataDir: join(workDir, "data"),
        properties: s3Properties(s3.endpoint, bucket),
      });
      try {
        const result = await run(program.command, [...program.args, broker.bootstrap, phase], {
          deadlineMs: programMsMax,
        });
        if (verbose) say(result.output);
        checks.push(
          ...parseChecks(result.output, result).map((check) => ({ ...check, name: `${phase}: ${check.name}` })),
        );
        if (verbose) say(broker.log().slice(-6000));
      } finally {
        await broker.stop();
      }
    }
  } finally {
    await s3.service.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  for (const check of checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  return { client: tierRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
