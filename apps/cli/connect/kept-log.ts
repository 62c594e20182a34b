// The log that a database keeps for a source's replication slot, as `blum lake status` and `blum doctor` show it.
import {
  ConnectCallError,
  type ConnectClient,
  type KeptLog,
  pathOf,
  type SourceTraces,
} from "@blumfeld/connect/client";
import type { Finding } from "@blumfeld/core/base/findings";
import { bytesText } from "@blumfeld/terminal/bytes-text";

const bytesWarned = 1024 ** 3;

/**
 * Null if the source has no slot, or the figure cannot be had: the worker is of another kind, the user may not ask, or
 * the database is away, which the source's state shows.
 */
export async function keptLogOf(worker: Pick<ConnectClient, "call">, source: string): Promise<KeptLog | null> {
  try {
    return ((await worker.call("GET", `${pathOf(source)}/traces`)) as SourceTraces).keptLog ?? null;
  } catch (error) {
    if (error instanceof ConnectCallError) return null;
    throw error;
  }
}

export function keptLogText(source: string, { bytes, bytesMax, connectorBytesMax, slot }: KeptLog): string {
  const bound = bytesMax === null ? "not set" : bytesText(bytesMax);
  const own = connectorBytesMax
    ? `the running connector drops the slot above ${bytesText(connectorBytesMax)}, and `
    : "";
  return `${source}: the database keeps ${bytesText(bytes)} of its log for the slot ${slot}; ${own}max_slot_wal_keep_size is ${bound}`;
}

/** Warns of much log, of log near its bound, and of a slot that nobody reads and nothing bounds. */
export function keptLogFinding(source: string, kept: KeptLog, isRead: boolean): Finding {
  const { bytes, bytesMax } = kept;
  const isAtRisk = bytes >= bytesWarned || (bytesMax === null ? !isRead : bytes > bytesMax / 2);
  const nextStep = `see blum connector status ${source}; max_slot_wal_keep_size protects the database's disk, and blum lake remove drops the slot of a lake`;
  return {
    level: isAtRisk ? "warning" : "ok",
    check: "slots",
    text: keptLogText(source, kept),
    nextStep: isAtRisk ? nextStep : null,
  };
}
