// Starts a broker, and sends it random and damaged frames over sockets.
import { ourCommand, startByCommand } from "../compat/runner/broker.ts";
import type { SeedOutcome } from "../seeded/checks.ts";
import { fuzzSocket } from "./socket.ts";

const frameCount = 10_000;
/** An idle broker's memory, with room for topics that random requests create, but not for sizes that they only declare. */
const residentMegabytesMax = 400;

/** Returns what the broker logged at level error. Such a line means that a handler threw an error, which no client's input may cause. */
function errorLines(log: string): string[] {
  const lines = new Set<string>();
  for (const line of log.split("\n")) {
    if (!line.startsWith('{"level":50')) continue;
    const { msg, api, err } = JSON.parse(line) as { msg: string; api?: string; err?: { stack?: string } };
    lines.add(`logged: ${msg} ${api ?? ""} ${err?.stack?.split("\n").slice(0, 3).join(" | ") ?? ""}`);
  }
  return [...lines];
}

export async function runSocketSeed(seed: number): Promise<SeedOutcome> {
  const broker = await startByCommand(ourCommand, {
    properties: {
      "node.id": 9001,
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": "127.0.0.1:0",
      "log.retention.ms": -1,
    },
  });
  const findings: string[] = [];
  let trace: string;
  try {
    const port = Number(broker.bootstrap.split(":")[1]);
    const report = await fuzzSocket({ seed, frameCount, port, pid: broker.pid, residentMegabytesMax });
    findings.push(...report.findings, ...errorLines(broker.log()));
    trace = `${broker.log().slice(-4000)}\n${JSON.stringify(report)}`;
  } finally {
    const { killed } = await broker.stop();
    if (killed) findings.push("the broker did not stop on SIGTERM");
  }
  return { failure: findings.length === 0 ? null : findings.join("\n"), trace };
}
