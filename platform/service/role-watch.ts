// Follows the role of a service's cluster. An instance of a service lives in one role, and ends when that changes.
import type { Admin } from "@blumfeld/client";
import {
  housekeepingMs,
  isUnavailable,
  type Logger,
  sleep,
  type Timers,
  unlessAborted,
  within,
} from "@blumfeld/core/base";
import { type ClusterRole, roleCheckMs } from "@blumfeld/core/model";

export interface RoleWatchParts {
  readonly admin: Pick<Admin, "describeCluster">;
  /** For a service that can serve a standby's readers: whether its data is there. Default: it always waits. */
  readonly hasData?: (() => Promise<boolean>) | undefined;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Called at most once. */
  readonly onChange: (role: ClusterRole) => void;
}

const retryMs = 250;

export class RoleWatch {
  readonly #parts: RoleWatchParts;
  readonly #stop = new AbortController();
  readonly #first: Promise<ClusterRole>;
  /** The role in which the service runs. Null until the cluster has responded, or the service has stopped waiting. */
  #role: ClusterRole | null = null;
  #waits = false;

  constructor(parts: RoleWatchParts) {
    this.#parts = parts;
    this.#first = new Promise((resolve) => void this.#watch(resolve));
  }

  /**
   * Whether the service has to wait instead of starting. A cluster that does not respond in time counts as a primary, so that the service itself
   * can wait for it, or say why it cannot start.
   */
  async mustWait(waitMs: number): Promise<boolean> {
    await within(this.#parts.timers, waitMs, this.#first);
    this.#role ??= "primary";
    return this.#waits;
  }

  /** Waits until the cluster has told its role, because nothing may act on an assumption. Rejects at the close. */
  async isRehearsal(): Promise<boolean> {
    return (await unlessAborted(this.#first, this.#stop.signal)) !== "primary";
  }

  close(): void {
    this.#stop.abort();
  }

  async #watch(onRole: (role: ClusterRole) => void): Promise<void> {
    const { admin, hasData, logger, onChange, timers } = this.#parts;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      try {
        const { role = "primary" } = await admin.describeCluster({ signal });
        const waits = role === "standby" && !(await hasData?.());
        if (this.#role === null) this.#waits = waits;
        this.#role ??= role;
        onRole(role);
        if (role !== this.#role || waits !== this.#waits) return onChange(role);
        await sleep(timers, housekeepingMs(timers, roleCheckMs), signal);
      } catch (err) {
        logger.debug({ err }, "the cluster has not told its role");
        // A refused login will not succeed soon, and the service's own start is about to report it.
        await sleep(timers, isUnavailable(err) ? retryMs : roleCheckMs, signal);
      }
    }
  }
}

/** Whether a topic with one partition exists, and has ever had a record. */
export async function hasRecords(admin: Admin, topic: string): Promise<boolean> {
  const [described] = await admin.describeTopics([topic]);
  if (described?.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return false;
  const { offset } = (await admin.listOffsets([{ topic, partition: 0, spec: "latest" }]))[0]!;
  return offset > 0;
}
