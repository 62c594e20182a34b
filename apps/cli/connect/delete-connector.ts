// `blum connector delete`: deletes a connector, and removes or names what it has made in its database.

import { type ConnectClient, leftoversOf, pathOf } from "@blumfeld/connect/client";
import { CliFailure } from "@blumfeld/terminal/failure";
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
  const { keptLog, shared, traces, warning } = await leftoversOf(worker, name);
  const isPurged = flags.purge === true;
  if (isPurged && keptLog !== null) await requireOwnSlot(worker, name, keptLog.slot);
  const removed = isPurged ? [...traces.map(({ what }) => what), "its offsets"] : [];
  const stays = isPurged ? shared : [...traces, ...shared];
  const leftLines = [
    ...stays.map(({ sql, what }) => `In the database, ${what} stays. This removes it: ${sql}`),
    ...(warning === null || (isPurged && (traces.length > 0 || flags.dryRun !== true)) ? [] : [warning]),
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
  io.error(linesText(leftLines));
}

type Configs = Record<string, { readonly info?: { readonly config: Readonly<Record<string, string>> } }>;

/** Two connectors that omit `slot.name` name the same slot, and the one that works would lose changes without it. */
async function requireOwnSlot(worker: ConnectClient, name: string, slot: string): Promise<void> {
  const all = (await worker.call("GET", "/connectors?expand=info")) as Configs;
  const placeOf = (connector: string): string => {
    const config = all[connector]?.info?.config ?? {};
    const isPostgres = /postgres/i.test(config["connector.class"] ?? "");
    return `${isPostgres} ${config["database.dbname"]} ${config["database.hostname"]}:${config["database.port"] ?? 5432} ${config["slot.name"] ?? "debezium"}`;
  };
  const other = Object.keys(all).find((each) => each !== name && placeOf(each) === placeOf(name));
  if (other !== undefined)
    throw new CliFailure(
      `the connector ${other} has the replication slot ${slot} too, so nothing was removed`,
      "omit --purge",
    );
}
