// Tells when a dormant service has to run: when work is stored for it, as by a restore or by another worker, when its
// cluster is a standby, or when neither can be ruled out.
import type { Admin } from "@blumfeld/client";
import { housekeepingMs, type Logger, sleep, type Timers } from "@blumfeld/core/base";
import type { ServiceRow } from "./service-row.ts";
import type { StoredWork } from "./stored-work.ts";

export interface WorkWatchParts {
  readonly admin: Pick<Admin, "describeCluster">;
  readonly work: Pick<StoredWork, "isIn">;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface WatchedService {
  readonly row: Pick<ServiceRow, "onDemand" | "title">;
  readonly isDormant: boolean;
  wake(): void;
}

const pollMs = 2_000;
const retryMs = 1_000;
const failureCountMax = 3;

/** Whether the service has to run now. After several failures in a row it has to, so that no work stands still. */
export async function mustRun({ onDemand, title }: WatchedService["row"], parts: WorkWatchParts): Promise<boolean> {
  const { admin, logger, signal, timers, work } = parts;
  for (let attempt = 1; !signal.aborted; attempt++) {
    try {
      // For a service that stores nothing, this shows that it will be able to reach the cluster.
      const { role } = await admin.describeCluster();
      if (onDemand?.work === undefined) return false;
      // On a standby, the service says itself what it waits for, and is ready for the promotion.
      return role === "standby" || (await work.isIn(onDemand.work));
    } catch (err) {
      if (attempt === failureCountMax) {
        logger.info({ err }, `${title} starts, because it is unknown whether it has work`);
        return true;
      }
      await sleep(timers, retryMs, signal);
    }
  }
  return false;
}

/** Resolves when no service that can have work is dormant any more, or when the signal aborts. */
export async function watchForWork(services: readonly WatchedService[], parts: WorkWatchParts): Promise<void> {
  const { signal, timers } = parts;
  const watched = () => services.filter(({ isDormant, row }) => isDormant && row.onDemand?.work !== undefined);
  while (!signal.aborted && watched().length > 0) {
    await sleep(timers, housekeepingMs(timers, pollMs), signal);
    for (const service of watched()) if (await mustRun(service.row, parts)) service.wake();
  }
}
