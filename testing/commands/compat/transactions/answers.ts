// Runs the transactions matrix (testing/suites/coordinators: every transaction request in every state of a transaction) on three Blumfeld or three Apache Kafka
// nodes, and compares with what Apache Kafka answered. A run against Apache Kafka shows that the matrix itself is correct, and with COMPAT_RECORD=1 it records
// Kafka's answers again.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readAnswers, writeAnswers } from "../../../suites/coordinators/answer-file.ts";
import { matrixProperties, runMatrix, senders, stoppedNode } from "../../../suites/coordinators/matrix.ts";
import { MixedNodes } from "../mixed/nodes.ts";
import type { Target } from "../runner/broker.ts";
import { type Check, judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";

export const transactionAnswersRun = "transactions-answers";
const ids = [1, 2, 3];

type Options = { target: Target; keep: boolean; say: (line: string) => void };

export async function runTransactionAnswers({ keep, say, target }: Options): Promise<ClientReport> {
  const startedMs = performance.now();
  const checks: Check[] = [];
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-compat-transactions-"));
  const make = target.kind === "kafka" ? "kafka" : "ours";
  const command = target.kind === "kafka" ? "" : target.command;
  const plans = ids.map((id) => ({ id, make, roles: "broker,controller" }) as const);
  const nodes = await MixedNodes.prepare(plans, {
    command,
    directory,
    properties: matrixProperties,
    firstVoters: null,
  });
  try {
    await nodes.start(ids);
    const ports = ids.filter((id) => id !== stoppedNode).map((id) => nodes.node(id).ports.plain);
    const found = await runMatrix(ports, async () => void (await nodes.stop(stoppedNode)));
    if (process.env.COMPAT_RECORD === "1" && make === "kafka") writeAnswers(found);
    for (const [situation, rows] of readAnswers()) {
      for (const { answers, request } of rows) {
        const own = found.get(situation)?.find((row) => row.request === request)?.answers;
        const wrong = senders.filter((sender) => own?.[sender] !== answers[sender]);
        const why = wrong.map((sender) => `${sender}: ${own?.[sender]} where Kafka says ${answers[sender]}`).join("; ");
        checks.push({ name: `${situation}: ${request}`, ok: wrong.length === 0, why });
      }
    }
  } catch (error) {
    checks.push({ name: "run", ok: false, why: String(error).replaceAll("\n", " ").slice(0, 1000) });
  } finally {
    await nodes.killAll();
    if (keep) say(`kept ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  return {
    client: transactionAnswersRun,
    outcomes: judge(checks, []),
    seconds: (performance.now() - startedMs) / 1000,
  };
}
