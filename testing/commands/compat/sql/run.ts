// npm run check -- compat sql: runs the SQL scripts of examples/ with `blum sql` and on the real Apache Flink, on the
// same topics. Both must write what the comment at the script's end says. Then gateway/checks.ts tries Flink's SQL
// gateway with `blum sql`, and Flink's JDBC driver with this project's gateway.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { splitScript } from "@blumfeld/sql";
import { readSqlExample, sqlExampleNames } from "../../examples/run-example.ts";
import type { SqlExample } from "../../examples/sql-examples.ts";
import { startTarget, type Target } from "../runner/broker.ts";
import { type Check, judge } from "../runner/checks.ts";
import type { Program } from "../runner/client.ts";
import { flinkProgram } from "../runner/flink.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";
import { gatewayChecks } from "./gateway/checks.ts";
import { startFlinkGateway } from "./gateway/flink-gateway.ts";

export const sqlRun = "sql";
const scriptMsMax = 180_000;

export async function runSql({ target }: { readonly target: Target }): Promise<ClientReport> {
  const startedMs = performance.now();
  const flink = await flinkProgram();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-"));
  const checks: Check[] = [];
  try {
    const broker = await startTarget(target, join(folder, "data"));
    try {
      for (const name of sqlExampleNames) {
        const example = readSqlExample(name);
        await example.fillTopics(broker.bootstrap);
        const here = await example.run(broker.bootstrap);
        checks.push({ name: `${name} with blum sql`, ok: here === example.expected, why: here });
        await example.clearResults(broker.bootstrap);
        const there = await runOnFlink(flink, example, join(folder, `${name}.sql`), broker.bootstrap);
        checks.push({ name: `${name} on Flink`, ok: there === example.expected, why: there });
      }
      await using gateway = await startFlinkGateway(folder);
      checks.push(...(await gatewayChecks({ flink: gateway, bootstrap: broker.bootstrap, folder })));
    } finally {
      await broker.stop();
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return { client: sqlRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

/** Returns what the script's tables hold after Flink has run it, or what Flink printed if it failed. */
async function runOnFlink(flink: Program, example: SqlExample, file: string, bootstrap: string): Promise<string> {
  const statements = splitScript(example.scriptFor(bootstrap)).map(({ text }) => `${text};\n`);
  writeFileSync(file, statements.join(""));
  const { code, output } = await run(flink.command, [...flink.args, file], { deadlineMs: scriptMsMax });
  return code === 0 ? example.results(bootstrap) : `Flink ended with code ${code}:\n${output}`;
}
