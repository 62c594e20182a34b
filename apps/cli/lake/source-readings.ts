// Whether a source is reading whole tables, for its first copy or for a resync.
import type { ResyncProgress } from "@blumfeld/connect";
import { ConnectCallError, type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { shellWord } from "@blumfeld/core/base";
import type { Freshness } from "@blumfeld/core/freshness";

type Offset = Readonly<Record<string, unknown>>;

export interface SourceReadings {
  readonly connector: string;
  /** Whether the source has not stored the end of its snapshot. It may do that a minute after the last row. */
  readonly lacksSnapshot: boolean;
  /** Those that replace a whole table and have not ended. */
  readonly resyncs: readonly ResyncProgress[];
}

function isWithinSnapshot({ initsync, snapshot, snapshot_completed }: Offset): boolean {
  return Boolean(initsync ?? snapshot) && snapshot !== "INCREMENTAL" && snapshot_completed !== true;
}

export async function readingsOf(worker: Pick<ConnectClient, "call">, connector: string): Promise<SourceReadings> {
  // The worker may be of another kind, or the user may not ask. The status then says nothing about readings.
  const orNothing = (error: unknown) => (error instanceof ConnectCallError ? {} : Promise.reject(error));
  const get = (part: string) => worker.call("GET", `${pathOf(connector)}/${part}`).catch(orNothing);
  const { offsets } = (await get("offsets")) as { offsets?: readonly { offset: Offset | null }[] };
  const { resyncs = [] } = (await get("resyncs")) as { resyncs?: readonly ResyncProgress[] };
  return {
    connector,
    lacksSnapshot: offsets?.length === 0 || (offsets ?? []).some(({ offset }) => isWithinSnapshot(offset ?? {})),
    resyncs: resyncs.filter(({ isRowsOnly, state }) => !isRowsOnly && (state === "waiting" || state === "reading")),
  };
}

/** A table that was proven complete has its first copy, whatever the stored offsets say. */
export function isFirstCopy(readings: readonly SourceReadings[], freshness: Freshness | null): boolean {
  const isUnproven = freshness?.completeUpToMs === null && freshness.state !== "unknown";
  return isUnproven && readings.some(({ lacksSnapshot }) => lacksSnapshot);
}

/** Tells the user to wait if the repair is a resync that has begun. */
export function repairText(repair: string, readings: readonly SourceReadings[]): string {
  for (const { connector, resyncs } of readings) {
    const running = resyncs.find(({ table }) => repair === `blum resync ${shellWord(connector)} ${shellWord(table)}`);
    if (running !== undefined) return `wait for the resync in progress, which has read ${running.rows} rows`;
  }
  return repair;
}
