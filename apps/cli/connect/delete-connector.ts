// `blum connector delete`: deletes a connector, and removes or names what it has made in its database.
import { type ConnectClient, leftoversOf, pathOf } from "@blumfeld/connect/client";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { stopConnector } from "./connector-calls.ts";

export interface DeleteFlags {
  readonly purge?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

const linesText = (lines: readonly string[]): string => lines.map((line) => `${plainText(line)}\n`).join("");

export async function deleteConnector(io: CliIo, worker: ConnectClient, name: string, flags: DeleteFlags) {
  const path = pathOf(name);
  const { traces, warning } = await leftoversOf(worker, name);
  const isPurged = flags.purge === true;
  const removed = isPurged ? [...traces.map(({ what }) => what), "its offsets"] : [];
  const stays = isPurged ? [] : traces;
  const leftLines = [
    ...stays.map(({ sql, what }) => `In the database, ${what} stays. This removes it: ${sql}`),
    ...(warning === null || (isPurged && traces.length > 0) ? [] : [warning]),
  ];
  if (flags.dryRun === true) {
    await worker.status(name);
    const lines = [`would delete ${name}`, ...removed.map((what) => `would remove ${what}`), ...leftLines];
    return report(io, flags, { done: false, removed, stays }, () => linesText(lines));
  }
  if (isPurged) {
    await stopConnector(worker, name);
    // If the database could not be asked before, this fails, and the connector stays to be purged later.
    if (traces.length > 0 || warning !== null) await worker.call("DELETE", `${path}/traces`);
    await worker.call("DELETE", `${path}/offsets`);
  }
  await worker.call("DELETE", path);
  const lines = [...removed.map((what) => `removed ${what}`), `deleted ${name}`];
  report(io, flags, { done: true, removed, stays }, () => linesText(lines));
  if (!isPurged) io.error(linesText(leftLines));
}
